package drill

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

const (
	// scratchName is the name and the region of the scratch node.
	scratchName = "drill"
	callTimeout = time.Minute
	tokenLife   = 7 * 24 * time.Hour
)

// scratch is the scratch cluster. Its ID is also the name of the operator that plays.
type scratch struct {
	folder    provision.Folder
	telemetry *telemetry.Telemetry
	node      *node.Node
	client    *client.Client
	token     string
}

// close ignores errors, because the cluster is discarded.
func (s *scratch) close() {
	if s.client != nil {
		_ = s.client.Close()
	}
	if s.node != nil {
		_ = s.node.Close()
	}
	if s.telemetry != nil {
		_ = s.telemetry.Close(context.Background())
	}
}

func (d *Drill) restore(ctx context.Context) (string, error) {
	port, err := provision.FreePorts(2)
	if err != nil {
		return "", err
	}
	id := "drill-" + strings.ToLower(rand.Text()[:12])
	address, admin := net.JoinHostPort(provision.Loopback, strconv.Itoa(port)), net.JoinHostPort(provision.Loopback, strconv.Itoa(port+1))
	plan, err := d.job.Fit(provision.Plan{
		Cluster: id, Apart: true, Voters: func(int) []string { return []string{scratchName} },
		Nodes: []provision.Node{{
			Peer:   config.Peer{Node: scratchName, Region: scratchName, Mesh: address, Public: address},
			Config: config.Config{Addresses: config.Addresses{Public: address, Admin: admin}, Operators: []config.Operator{{ID: id, Jurisdiction: "XX"}}},
		}},
	})
	if err != nil {
		return "", err
	}
	plan.Nodes[0].Config.Traffic = config.Traffic{} // the real limits are not meant for the drill's calls
	d.scratch.folder = provision.Folder(filepath.Join(d.dir, "cluster"))
	result, err := d.job.Run(ctx, plan, string(d.scratch.folder))
	if err != nil {
		return "", err
	}
	d.Report.Restored = result
	wallets := 0
	for _, s := range result.Shards {
		wallets += s.Wallets
	}
	detail := fmt.Sprintf("%d wallets in %d shards; the replay matches %d manifests", wallets, len(result.Shards), result.CheckedManifests)
	sample, err := d.job.CheckOmitted(ctx, result)
	if sample.Listed > 0 {
		detail += fmt.Sprintf("; %d older segments exist and were not restored, and a sample of %d is intact", sample.Listed, sample.Intact)
	}
	if sample.NeedIdentity > 0 {
		detail += fmt.Sprintf("; %d of those have no history key, so a restore with --segments needs `backup history`", sample.NeedIdentity)
	}
	if sample.Cold > 0 {
		detail += fmt.Sprintf("; not checked: %d sampled segments in cold storage", sample.Cold)
	}
	return detail, err
}

func (d *Drill) start(ctx context.Context) (string, error) {
	s := &d.scratch
	cfg, err := restore.NodeConfig(s.folder, scratchName)
	if err != nil {
		return "", err
	}
	cfg.RestoredFrom = nil // the node would copy the whole history
	keys, err := keystore.Open(&cfg, time.Now, nil)
	if err != nil {
		return "", err
	}
	if s.token, err = keys.View().IssueToken(cfg.Cluster, gateway.AllRoles(), 0, tokenLife); err != nil {
		return "", err
	}
	if err := s.startNode(ctx, cfg, d.job.Reader().Keys.SegmentRecords); err != nil {
		return "", err
	}
	ca, err := bounded.ReadFile(s.folder.CA(), bounded.TextBytes)
	if err != nil {
		return "", err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	// There is no other node to fail over to, so a busy host must not look like a dead one.
	reach, err := sockets.NewHTTPClient(ctx, transport.HTTPConfig{Roots: roots, QUICWait: callTimeout, IdleTimeout: callTimeout})
	if err != nil {
		return "", err
	}
	s.client, err = client.New(ctx, client.Config{
		Nodes: []client.Node{{Name: scratchName, Region: scratchName, Address: cfg.Addresses.Public}}, HTTP: reach, Budget: callTimeout,
	})
	if err != nil {
		return "", err
	}
	// This call needs a committed entry in every shard.
	_, err = s.client.Operator(s.token).ListOpenRounds(ctx, &edgereelv1.ListOpenRoundsRequest{})
	if err == nil {
		err = s.awaitGames(ctx)
	}
	return "every shard of cluster " + cfg.Cluster + " serves requests", errors.Join(err, s.node.Err())
}

// awaitGames waits until the node has tried to load every game. A large table takes minutes.
func (s *scratch) awaitGames(ctx context.Context) error {
	caller, err := s.client.Node(scratchName, s.token)
	if err != nil {
		return err
	}
	loading := func(m *edgereelv1.ModuleStatus) bool { return !m.GetLoaded() && m.GetTrouble() == "" }
	for {
		status, err := caller.Status(ctx)
		if err != nil || !slices.ContainsFunc(status.GetModules(), loading) {
			return err
		}
		wait.For(ctx, 100*time.Millisecond)
	}
}

func (s *scratch) startNode(ctx context.Context, cfg config.Config, segmentRecords uint32) (err error) {
	s.telemetry, err = telemetry.New(telemetry.Config{Cluster: cfg.Cluster, Node: cfg.Node, Region: cfg.Region, Build: node.Build(), LogOutput: io.Discard})
	if err != nil {
		return err
	}
	// The admin port stays closed: it has no authentication, and this host may have other users.
	var open node.Sockets
	if open.Mesh, err = sockets.From(ctx).ListenUDP(cfg.Addresses.Mesh); err != nil {
		return err
	}
	if open.PublicTCP, err = sockets.From(ctx).ListenTCP(cfg.Addresses.Public); err != nil {
		return errors.Join(err, open.Close())
	}
	s.node, err = node.New(ctx, node.Options{Config: cfg, Telemetry: s.telemetry, Sockets: open, SegmentRecords: segmentRecords})
	return err
}
