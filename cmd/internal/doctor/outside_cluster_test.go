package doctor_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
)

const analyticsAddress = "127.0.0.1:7200"

// connected is a cluster that uses everything that a node can use outside it.
type connected struct {
	*cluster

	transit         secretfile.Transit
	backup, archive string
	// hung maps the name of each thing that hangs to a channel that is closed when it recovers.
	// touched has the names that have blocked a call.
	hung, touched sync.Map
}

// echoTransit is a key provider whose ciphertext is the plaintext.
func echoTransit(w http.ResponseWriter, r *http.Request) {
	var in struct{ Plaintext, Ciphertext string }
	_ = json.NewDecoder(r.Body).Decode(&in)
	_, _ = io.WriteString(w, `{"data": {"plaintext": "`+in.Ciphertext+`", "ciphertext": "`+in.Plaintext+`"}}`)
}

func startConnected(t *testing.T, transitURL string) *connected {
	c := &connected{cluster: planCluster(t, threeRegions, nil).withHostNames(), backup: t.TempDir(), archive: t.TempDir()}
	c.transit = secretfile.Transit{Address: transitURL, Mount: "transit", Key: rand.Text(), TokenFile: c.newFile("token")}
	recipient, err := age.GenerateX25519Identity()
	c.must(err)
	var started []*node.Node
	for _, name := range threeRegions {
		cfg := c.configs[name]
		cfg.Backup.Target.URL, cfg.Backup.Recipients = c.backup, []string{recipient.Recipient().String()}
		cfg.Storage.Archive = config.Archive{Folder: c.archive, AfterHours: 1e-3}
		cfg.Analytics = config.Analytics{URL: "http://" + analyticsAddress, SecretFile: c.newFile(rand.Text() + rand.Text())}
		cfg.SeamlessWallets = []config.SeamlessWallet{{Operator: "lumen", URL: "http://127.0.0.1:7201", KeyFile: c.newFile("key")}}
		cfg.Browser.GamesURL = "https://*.games.example"
		c.must(cfg.Write(c.configFile(name)))
		c.configs[name] = cfg
		c.must(errors.Join(os.Rename(c.wrapCopy(cfg.Keys.Seeds), cfg.Keys.Seeds), c.start(name)))
		started = append(started, c.running[name].Node)
	}
	t.Cleanup(c.recover) // before the nodes are closed
	nodes.AwaitReady(t, started...)
	return c
}

// wrapCopy returns a copy of a key file, with a new data key and two providers.
func (c *connected) wrapCopy(path string) string {
	content, err := secretfile.Read(path)
	c.must(errors.Join(err, os.WriteFile(path+".new", content, 0o600)))
	_, err = secretfile.Rewrap(c.t.Context(), []string{path + ".new"}, c.transit, secretfile.Age{Identity: filepath.Join(c.t.TempDir(), "identity")})
	c.must(err)
	return path + ".new"
}

func (c *connected) configFile(name string) string {
	return filepath.Join(filepath.Dir(c.file), "nodes", name, "node.yaml")
}

func (c *connected) newFile(content string) string {
	path := filepath.Join(c.t.TempDir(), "file")
	c.must(os.WriteFile(path, []byte(content), 0o600))
	return path
}

func (c *connected) start(name string) error {
	n, err := nodes.Launcher{
		Telemetry: func(cfg *telemetry.Config) {
			cfg.QueueLog, cfg.LogOutput = true, hangingLog{c, cfg.LogOutput}
			cfg.TraceRatio, cfg.Exporter = 1, hangingCollector{tracetest.NewNoopExporter(), c}
		},
		Options: func(o *node.Options) {
			o.Games, o.SegmentRecords, o.ConfigFile, o.LookupNetIP = games.All()[:1], 8, c.configFile(name), c.lookUp
			o.FreeBytes = func(string) (free, size uint64, err error) { return 1 << 36, 1 << 37, nil }
			o.Sockets.Mesh = faultySocket{o.Sockets.Mesh, c.cluster}
		},
	}.Try(c.t, c.configs[name])
	if err == nil {
		c.running[name] = n
	}
	return err
}

// use blocks while a thing hangs.
func (c *connected) use(thing string) {
	if recovered, hangs := c.hung.Load(thing); hangs {
		c.touched.Store(thing, nil)
		<-recovered.(chan struct{})
	}
}

func (c *connected) hang(thing string) { c.hung.Store(thing, make(chan struct{})) }

// hangPlaces hangs paths and URLs.
func (c *connected) hangPlaces(places ...string) {
	for _, place := range places {
		c.hang(place)
		c.t.Cleanup(stall.Intercept(place, func() { c.use(place) }))
	}
}

func (c *connected) release(thing any) {
	if recovered, hangs := c.hung.LoadAndDelete(thing); hangs {
		close(recovered.(chan struct{}))
	}
}

func (c *connected) recover() {
	for thing := range c.hung.Range {
		c.release(thing)
	}
}

type hangingLog struct {
	c  *connected
	to io.Writer
}

func (l hangingLog) Write(line []byte) (int, error) {
	l.c.use("log")
	return l.to.Write(line)
}

type hangingCollector struct {
	sdktrace.SpanExporter

	c *connected
}

func (h hangingCollector) ExportSpans(context.Context, []sdktrace.ReadOnlySpan) error {
	h.c.use("collector")
	return nil
}

// hangScraper requests metrics and never reads them, until the node hangs up.
func (c *connected) hangScraper(name string) {
	conn, err := loopback.Of(c.t).DialContext(c.t.Context(), "tcp", c.configs[name].Addresses.Admin)
	c.must(err)
	c.t.Cleanup(func() { _ = conn.Close() })
	_, err = io.WriteString(conn, strings.Repeat("GET /metrics HTTP/1.1\r\nHost: node\r\n\r\n", 800))
	c.must(err)
}

// hangAnalytics accepts a node's call and never responds.
func (c *connected) hangAnalytics() {
	listener, err := loopback.Of(c.t).ListenTCP(analyticsAddress)
	c.must(err)
	c.t.Cleanup(func() { _ = listener.Close() })
	c.hang("analytics")
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				c.use("analytics")
				_ = conn.Close()
			}()
		}
	}()
	caller, token := c.connect()
	defer caller.Close()
	if _, err := caller.Reports(token).GetRevenue(c.t.Context(), &edgereelv1.GetRevenueRequest{}); err == nil {
		c.t.Error("a report arrived")
	}
}

func (c *connected) connect() (caller *client.Client, operatorToken string) {
	file, err := clusterfile.Read(c.file)
	c.must(err)
	cfg, err := file.ClientConfig()
	c.must(err)
	caller, err = client.New(c.callersNetwork(), cfg)
	c.must(err)
	return caller, file.OperatorToken
}

// play pays, launches and spins in every shard, and fails the test if one player waits too long.
func (c *connected) play(when string) {
	c.t.Helper()
	caller, token := c.connect()
	defer caller.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), playTime)
	defer cancel()
	var players sync.WaitGroup
	for _, region := range c.regions {
		players.Go(func() {
			if err := visit(ctx, caller, caller.Operator(token), region); err != nil {
				c.t.Errorf("%s, a player in %s: %v", when, region, err)
			}
		})
	}
	players.Wait()
}

func visit(ctx context.Context, caller *client.Client, casino *client.Operator, region string) error {
	player, game := rand.Text(), games.All()[0].ID
	opened, err := casino.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: player, Currency: "EUR", HomeRegion: region})
	if err != nil {
		return err
	}
	wallet := opened.GetWallet().GetWallet()
	if _, err := casino.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: player, AmountMinor: 10_000, Currency: "EUR"}); err != nil {
		return err
	}
	launched, err := casino.Launch(ctx, &edgereelv1.LaunchRequest{Player: player, Currency: "EUR", Game: game, Mode: "real"})
	if err != nil {
		return err
	}
	_, code, _ := strings.Cut(launched.GetUrl(), "#code=")
	access, err := caller.Redeem(ctx, code, rand.Text())
	if err != nil {
		return err
	}
	session, err := caller.Player(access.GetToken(), wallet).Sit(ctx, game, player)
	if err == nil {
		_, err = session.Play(ctx, client.Bet{Mode: "base", StakeMinor: 100})
	}
	return err
}

// within fails the test if a step takes longer than limit, in virtual time.
func (c *connected) within(limit time.Duration, step string, do func()) {
	c.t.Helper()
	done, late := make(chan struct{}), time.After(limit)
	defer close(done)
	go func() {
		select {
		case <-done:
		case <-late:
			c.t.Errorf("%s takes more than %s", step, limit)
			c.recover()
		}
	}()
	do()
}

// diagnosis returns the failures and warnings of doctor, one on each line.
func (c *connected) diagnosis() (lines string) {
	var report struct{ Findings []finding.Finding }
	c.ask(&report, "doctor")
	for _, f := range report.Findings {
		if f.State != finding.Fine {
			lines += string(f.State) + " " + f.Check + ": " + f.Says + "\n"
		}
	}
	return lines
}
