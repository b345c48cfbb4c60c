package node_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/webtransport-go"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
	"github.com/edgereel/edgereel/transport/sockets"
)

func TestBrowsers(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		addrs := freeAddrs(t, 3)
		c := newClusterWith(t, func(cfg *config.Config) {
			dir := t.TempDir()
			cfg.Browser = config.Browser{Cert: filepath.Join(dir, "cert"), Key: filepath.Join(dir, "key"), OpenGames: []string{"harbor-lines"}}
			cfg.CORS.AllowedOrigins = []string{"https://*.acme.example"}
			for i := range cfg.Peers {
				cfg.Peers[i].Browser = "https://" + addrs[i]
				if cfg.Peers[i].Node == cfg.Node {
					cfg.Browser.Address = addrs[i]
				}
			}
			showToBrowsers(t, cfg)
		})
		loopback.Step(t, "origins", c.testOrigins)
		loopback.Step(t, "each change once", c.testWatch)
		loopback.Step(t, "who may watch", c.testWatchers)
		loopback.Step(t, "modules", c.testModules)
		loopback.Step(t, "console", c.testConsole)
		loopback.Step(t, "certificates", c.testBrowserCertificate)
		loopback.Step(t, "bound and stop", c.testWatchesEnd)
	})
}

// showToBrowsers makes a copy of the node's own certificate the one for browsers.
func showToBrowsers(t *testing.T, cfg *config.Config) {
	t.Helper()
	for from, to := range map[string]string{cfg.Identity.Cert: cfg.Browser.Cert, cfg.Identity.Key: cfg.Browser.Key} {
		content, err := os.ReadFile(from)
		must(t, err)
		must(t, os.WriteFile(to, content, 0o600))
	}
}

func (c *cluster) trust() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: c.tcp.Transport.(*http.Transport).TLSClientConfig.RootCAs}
}

type webLink struct {
	*webtransport.Stream
	session *webtransport.Session
}

func (l webLink) CloseWrite() error    { return l.Stream.Close() }
func (l webLink) Close(uint64, string) { _ = l.session.CloseWithError(0, "") }

// browse opens a play stream as a page of an origin does.
func (c *cluster) browse(t *testing.T, i int, origin string) (*play.Client, error) {
	t.Helper()
	socket, err := loopback.Of(t).ListenUDP(":0")
	must(t, err)
	dialer := &webtransport.Transport{
		TLSClientConfig: c.trust(),
		DialAddr: func(ctx context.Context, addr string, trust *tls.Config, cfg *quic.Config) (*quic.Conn, error) {
			return quic.DialEarly(ctx, socket, net.UDPAddrFromAddrPort(netip.MustParseAddrPort(addr)), trust, cfg)
		},
	}
	_, session, err := dialer.Dial(t.Context(), c.configs[i].Self().Browser+transport.WebTransportPath, http.Header{"Origin": {origin}})
	if err != nil {
		return nil, err
	}
	stream, err := session.OpenStreamSync(t.Context())
	must(t, err)
	page, err := play.Open(t.Context(), webLink{stream, session}, play.ClientConfig{HelloTimeout: time.Minute, WriteTimeout: time.Minute})
	must(t, err)
	t.Cleanup(page.Close)
	return page, nil
}

func watchOn(ctx context.Context, page *play.Client, p player, after uint64) (*edgereelv1.WatchWalletResponse, error) {
	body, err := proto.Marshal(&edgereelv1.WatchWalletRequest{Wallet: p.wallet, AfterSeq: after})
	if err != nil {
		return nil, err
	}
	status, body, err := page.Do(ctx, api.FrameMethod(edgereelv1connect.LobbyServiceWatchWalletProcedure), p.token, play.Trace{}, body, nil)
	if err != nil {
		return nil, err
	}
	if status != play.StatusOK {
		return nil, api.FrameError(body)
	}
	res := &edgereelv1.WatchWalletResponse{}
	return res, proto.Unmarshal(body, res)
}

func (c *cluster) testOrigins(t *testing.T) {
	for origin, want := range map[string]bool{
		"https://www.acme.example": true, c.configs[2].Self().Browser: true, "https://acme.example.other.example": false, "null": false,
	} {
		if _, err := c.browse(t, 0, origin); (err == nil) != want {
			t.Errorf("a page of %s: %v", origin, err)
		}
	}
}

// More changes than one answer holds, each answer from another node.
func (c *cluster) testWatch(t *testing.T) {
	const deposits = 105
	ops, tries := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator)), 0
	p := poll.Value(t, "a ledger version with statements", patience, func(ctx context.Context) (player, error) {
		tries++
		p := c.newPlayer(t, fmt.Sprint("ida", tries), "eu-west", 0)
		page, err := ops.GetStatement(ctx, &edgereelv1.GetStatementRequest{Wallet: p.wallet})
		if err == nil && (len(page.GetLines()) != 1 || page.GetPosition().GetWalletSeq() != 1) {
			err = fmt.Errorf("the statement is %v", page)
		}
		return p, err
	})
	for i := range deposits {
		poll.Value(t, "deposit", patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) {
			return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: fmt.Sprint("d", i), AmountMinor: 1, Currency: "EUR"})
		})
	}
	seq, balance := uint64(0), int64(0)
	for i := range 2 {
		page, err := c.browse(t, i, "")
		must(t, err)
		res := poll.Value(t, "watch", patience, func(ctx context.Context) (*edgereelv1.WatchWalletResponse, error) { return watchOn(ctx, page, p, seq) })
		for _, change := range res.GetChanges() {
			if seq, balance = seq+1, balance+change.GetChangeMinor(); change.GetWalletSeq() != seq || change.GetBalanceMinor() != balance {
				t.Fatalf("%v, want sequence %d and balance %d", change, seq, balance)
			}
		}
	}
	if balance != deposits {
		t.Errorf("saw %d of %d deposits", balance, deposits)
	}
}

func (c *cluster) testWatchers(t *testing.T) {
	p, other := c.newPlayer(t, "jo", "eu-west", 0), c.newPlayer(t, "kim", "eu-west", 0)
	page, err := c.browse(t, 2, "")
	must(t, err)
	watch := func(p player, after uint64) func() error {
		return func() error { _, err := watchOn(t.Context(), page, p, after); return err }
	}
	told(t, "another's wallet", "wrong_wallet", watch(player{wallet: other.wallet, token: p.token}, 0))
	told(t, "no sequence", "invalid", watch(p, 1<<64-1))
	ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
	poll.Value(t, "block", patience, func(ctx context.Context) (*edgereelv1.BlockPlayerResponse, error) {
		return ops.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{Player: p.name, Key: "case-1", Person: "ann", Reason: "asked for a break"})
	})
	told(t, "a blocked player's past", "token_revoked", watch(p, 0))
	told(t, "a blocked player who waits", "token_revoked", watch(p, 1000))
}

func (c *cluster) testModules(t *testing.T) {
	p := c.newPlayer(t, "lou", "eu-west", 0)
	lobby := edgereelv1connect.NewLobbyServiceClient(c.client(0, p.token))
	list, err := c.plays(0, p).ListGames(t.Context(), &edgereelv1.ListGamesRequest{})
	if err != nil || len(list.GetGames()) < 2 {
		t.Fatalf("games: %v, %v", list, err)
	}
	for _, game := range list.GetGames() {
		get := func(ctx context.Context) (*edgereelv1.GetModuleResponse, error) {
			return lobby.GetModule(ctx, &edgereelv1.GetModuleRequest{Digest: game.GetDigest()})
		}
		if game.GetId() != "harbor-lines" {
			told(t, game.GetId(), "unknown_blob", func() error { _, err := get(t.Context()); return err })
		} else if sum := sha256.Sum256(poll.Value(t, "the open game", patience, get).GetWasm()); !strings.HasSuffix(game.GetDigest(), fmt.Sprintf("%x", sum)) {
			t.Errorf("got module %x, want %s", sum, game.GetDigest())
		}
	}
}

// The console gets the newest lines of the log, without who played.
func (c *cluster) testConsole(t *testing.T) {
	for range 70 {
		c.tels[0].Log.Info("a line", "shard", 77, "player", "secret")
	}
	res, err := edgereelv1connect.NewTelemetryServiceClient(c.client(0, c.operator)).GetTelemetry(t.Context(), &edgereelv1.GetTelemetryRequest{})
	must(t, err)
	if text := fmt.Sprint(res.GetEvents()); len(res.GetEvents()) != 64 || !strings.Contains(text, "shard 77") || strings.Contains(text, "secret") {
		t.Errorf("%d events: %s", len(res.GetEvents()), text)
	}
}

// A lost certificate for browsers must not hold up that of the cluster (PROTOCOL 27).
func (c *cluster) testBrowserCertificate(t *testing.T) {
	cfg := &c.configs[0]
	shown := func(addr string) []byte {
		state, err := sockets.Handshake(loopback.Context(t), addr, c.trust())
		must(t, err)
		return state.PeerCertificates[0].Raw
	}
	old, dir := shown(cfg.Browser.Address), t.TempDir()
	c.issue(t, c.authority, dir, transport.Identity{Cluster: cluster1, Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode}, time.Hour)
	must(t, errors.Join(os.Remove(cfg.Browser.Key),
		os.Rename(filepath.Join(dir, transport.CertFile), cfg.Identity.Cert), os.Rename(filepath.Join(dir, transport.KeyFile), cfg.Identity.Key)))
	if err := c.nodes[0].Reload(); err == nil || !bytes.Equal(shown(cfg.Browser.Address), old) {
		t.Errorf("without browser.key, want an error and the old certificate: %v", err)
	}
	if bytes.Equal(shown(cfg.Addresses.Public), old) {
		t.Error("the cluster's certificate waits for that of browsers")
	}
	showToBrowsers(t, cfg)
	if err := c.nodes[0].Reload(); err != nil || bytes.Equal(shown(cfg.Browser.Address), old) {
		t.Errorf("browsers see the old certificate: %v", err)
	}
}

// One player's watches cannot take the places of all, and a planned stop answers those that wait.
func (c *cluster) testWatchesEnd(t *testing.T) {
	const allowed = 16
	p := c.newPlayer(t, "max", "eu-west", 0)
	page, err := c.browse(t, 0, "")
	must(t, err)
	poll.Value(t, "watch", patience, func(ctx context.Context) (*edgereelv1.WatchWalletResponse, error) { return watchOn(ctx, page, p, 0) })
	ended := make(chan error, allowed+1)
	for range allowed + 1 {
		go func() { _, err := watchOn(t.Context(), page, p, 1000); ended <- err }()
	}
	if err := <-ended; api.DetailOf(err).GetCode() != "overloaded" {
		t.Errorf("one watch too many: %v", err)
	}
	must(t, c.nodes[0].Close())
	for range allowed {
		must(t, <-ended)
	}
	if <-page.Done(); !page.Draining() {
		t.Error("the page was not told to go elsewhere")
	}
}
