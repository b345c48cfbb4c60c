package dev

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/rounds/previewdraws"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/provision"
)

var previewSite = site{"preview-1", "local", "studio"}

// Preview serves one game in the play page until ctx ends. One ordinary node runs in
// this process, with play money. The game does not have to pass the release checks. If repeat
// is not nil, every round of its mode gets its draws.
func Preview(ctx context.Context, game games.Game, frontEnd FrontEnd, repeat *roundscript.Round, webPort int, out, logs io.Writer) (err error) {
	w, err := listenWeb(ctx, webPort)
	if err != nil {
		return err
	}
	defer w.close()
	now := time.Now()
	folder, err := openFolder(Options{}, now)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, folder.close(false)) }()
	port, err := provision.FreePorts(3)
	if err != nil {
		return err
	}
	plan := provision.Plan{Cluster: previewdraws.Cluster, Shards: 1, Nodes: []provision.Node{previewSite.plan(address(port), address(port), address(port+1))}}
	openToBrowsers(&plan.Nodes[0], port+2)
	plan.Nodes[0].Config.Browser.GamesURL = w.gamesOrigin()
	made, err := provision.Prepare(provision.Folder(folder.dir), plan, now)
	if err != nil {
		return err
	}
	regions, err := certifyForBrowsers(made.Folder, plan, now)
	if err != nil {
		return err
	}
	local := &localFrontEnd{FrontEnd: frontEnd, policy: regions.FrontEndPolicy(localOrigins), logs: logs}
	if frontEnd.Path != "" {
		if err := local.load(); err != nil {
			return err
		}
		w.games.Handle("GET /play/{operator}/{file...}", local)
	}
	n, err := openPreview(ctx, made.Config(previewSite.node), game, repeat, logs)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	c, err := client.New(ctx, client.Config{Nodes: []client.Node{{Name: previewSite.node, Region: previewSite.region, Address: address(port)}}, CA: made.Roots(), Budget: defaultReadyTimeout})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	d, err := fundPreview(ctx, made, c)
	if err != nil {
		return err
	}
	w.serve(regions, made.Roots(), d, nil)
	link := w.link()
	if frontEnd.Path != "" {
		link = w.launchLink(c, d.Token, game.ID)
	}
	fmt.Fprintf(out, "Play %s with play money:\n\n  %s\n\n", game.ID, link)
	if imported, ok := frontEnd.Game.(*table.Game); ok && local.loaded.Load().Adapted {
		fmt.Fprintf(out, "To replay a book, set mode and event (the book's id) in this address:\n\n  %s\n\n", w.replayLink(imported))
	} else {
		w.showClientConfig(out, d.Players[0])
	}
	fmt.Fprintln(out, "Press Ctrl-C to stop.")
	select {
	case <-ctx.Done():
		return nil
	case <-n.Failed():
		return n.Err()
	}
}

func openPreview(ctx context.Context, path string, game games.Game, repeat *roundscript.Round, logs io.Writer) (*node.Node, error) {
	cfg, err := config.LoadWith(path, nil)
	if err != nil {
		return nil, err
	}
	// Telemetry without an exporter does not need to be closed.
	tel, err := telemetry.New(telemetry.Config{Cluster: cfg.Cluster, Node: cfg.Node, Region: cfg.Region, Build: node.Build(), LogLevel: "error", LogOutput: logs})
	if err != nil {
		return nil, err
	}
	sockets, err := node.OpenSockets(cfg)
	if err != nil {
		return nil, err
	}
	opts := node.Options{Config: cfg, Telemetry: tel, Sockets: sockets, Games: []games.Game{game}}
	if repeat != nil {
		opts.PreviewDraws = previewdraws.New(*repeat)
	}
	return node.New(ctx, opts)
}

func fundPreview(ctx context.Context, made *provision.Cluster, c *client.Client) (d demo, err error) {
	issuer, err := made.Tokens()
	if err == nil {
		d.Token, err = issuer.Operator(operatorID, gateway.AllRoles(), tokenLife)
	}
	if err != nil {
		return d, err
	}
	p := clusterfile.Player{Player: previewSite.player}
	if p.Wallet, err = fundOne(ctx, c.Operator(d.Token), previewSite.demoPlayer()); err == nil {
		p.Token, err = issuer.Player(operatorID, p.Player, p.Wallet, tokenLife)
	}
	d.Players = append(d.Players, p)
	return d, err
}
