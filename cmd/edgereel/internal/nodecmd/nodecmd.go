// Package nodecmd is the verb that runs one regional node:
// edgereel node --config FILE.
//
// It promises that the admin address answers from before the log is replayed
// until after the planned stop, that SIGTERM and SIGINT stop the node as
// planned (players drained, leadership handed over), that a second one ends it at
// once, that SIGHUP has it read its certificates and configuration again, that systemd hears
// when it is ready, and that the exit code tells why it ended. What a node is, it does not
// know; that is package node.
package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	gometrics "github.com/hashicorp/go-metrics"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/heap"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/notify"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/telemetry"
)

// Exit codes of the verb.
const (
	ExitOK = 0
	// ExitFailed: the node could not start, or had to stop.
	ExitFailed = 1
	// ExitUsage: the configuration cannot be used. Starting again is useless.
	ExitUsage = 2
)

// ExitCode is the exit code for what Run returned.
func ExitCode(err error) int {
	var bad *config.Error
	var unfit *config.Problem // of a configuration that is valid, but not for this data folder
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &bad), errors.As(err, &unfit):
		return ExitUsage
	default:
		return ExitFailed
	}
}

// Node is an opened node.
type Node interface {
	// Run serves until ctx ends, then stops as planned and returns nil. An
	// error means that it had to stop.
	Run(ctx context.Context) error
	// Failed is closed when it has to stop by itself.
	Failed() <-chan struct{}
	// Close frees everything; it is called after Run.
	Close() error
}

// Open makes a node and takes over its sockets. There is no admin socket among
// them: it is served already.
type Open func(ctx context.Context, options node.Options) (Node, error)

func openNode(ctx context.Context, options node.Options) (Node, error) {
	n, err := node.New(ctx, options)
	if err != nil {
		return nil, err
	}
	return n, nil
}

// Options are the flags of the verb.
type Options struct {
	Config string `help:"Configuration of the node." required:"" placeholder:"FILE" type:"path"`
	// EndTime is what a node that has to stop by itself gets for closing; 0 is
	// 5 s.
	EndTime time.Duration `kong:"-"`
}

// endTime is enough for a node that closes its files. One that had to stop
// because its disk does not answer would wait for it for ever.
const endTime = 5 * time.Second

// flushTime bounds what the end of a process waits for its last traces.
const flushTime = 2 * time.Second

// Run runs a node until ctx ends or a signal asks for its planned stop.
func Run(ctx context.Context, o Options) error { return RunWith(ctx, o, openNode) }

// RunWith is Run with another kind of node.
func RunWith(ctx context.Context, o Options, open Open) error {
	cfg, err := config.Load(o.Config)
	if err != nil {
		return err
	}
	defer heap.Room()()
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // from the start on: it never ends a node
	defer signal.Stop(hangups)
	// From the first signal on, a second one has its usual effect.
	defer context.AfterFunc(ctx, stop)()

	p := &process{path: o.Config, cfg: cfg, open: open, hangups: hangups, endTime: cmp.Or(o.EndTime, endTime)}
	stopping, unheard := notify.Start(ctx, os.Getenv, notify.Service{Ready: p.notReady, Live: p.notLive})
	defer stopping()
	p.unheard = unheard
	if err := p.run(ctx, renewAfter); !errors.Is(err, node.ErrRenews) {
		return err
	}
	if ctx.Err() != nil {
		return nil // a planned stop; the next start takes the fresh copy
	}
	// Only once: a fresh copy that differs again needs a person.
	return p.run(ctx, 0)
}

// renewAfter is how long a replica that differs shows in metrics and status before the node
// replaces it: Prometheus has raised its alert by then.
const renewAfter = 3 * time.Minute

// process is what outlasts a node that starts again by itself.
type process struct {
	path    string
	cfg     config.Config
	open    Open
	hangups <-chan os.Signal
	endTime time.Duration
	// unheard is why the supervisor is told nothing, or nil.
	unheard error
	// health is that of the newest node, nil before the first.
	health atomic.Pointer[telemetry.Health]
}

func (p *process) notReady() string {
	if h := p.health.Load(); h != nil {
		return reasons(h.Ready)
	}
	return "the process is starting"
}

func (p *process) notLive() string {
	if h := p.health.Load(); h != nil {
		return reasons(h.Live)
	}
	return ""
}

// run runs one node with telemetry of its own.
func (p *process) run(ctx context.Context, renewAfter time.Duration) error {
	cfg := p.cfg
	tel, err := telemetry.New(telemetry.Config{
		Cluster: cfg.Cluster, Node: cfg.Node, Region: cfg.Region, Build: node.Build(),
		LogLevel: cfg.Telemetry.LogLevel, OTLPEndpoint: cfg.Telemetry.OTLPEndpoint, TraceRatio: cfg.Telemetry.TraceRatio,
	})
	if err != nil {
		return fmt.Errorf("start telemetry: %w", err)
	}
	p.health.Store(tel.Health)
	switch err = p.runWith(ctx, tel, renewAfter); {
	case errors.Is(err, node.ErrRenews):
		tel.Log.Warn("the node starts again to bring a stopped replica back")
	case err != nil:
		tel.Log.Error("the node ends", "error", err)
	default:
		tel.Log.Info("the node has stopped as planned")
	}
	flush, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTime)
	defer cancel()
	if lost := tel.Close(flush); lost != nil {
		tel.Log.Warn("traces are lost", "error", lost)
	}
	return err
}

func (p *process) runWith(ctx context.Context, tel *telemetry.Telemetry, renewAfter time.Duration) (err error) {
	cfg, mux := p.cfg, tel.AdminMux()
	open, err := withFaults(cfg, tel, mux, p.open)
	if err != nil {
		return err
	}
	sockets, err := node.OpenSockets(cfg)
	if err != nil {
		return err
	}
	admin := serveAdmin(sockets.Admin, tel, mux)
	sockets.Admin = nil
	defer func() { err = errors.Join(err, admin.close()) }()
	if p.unheard != nil {
		tel.Log.Warn("the supervisor does not hear how this node is", "error", p.unheard)
	}
	if err := installGoMetrics(tel); err != nil {
		return err
	}
	tel.Log.Info("the node starts", "build", node.Build(), "public", cfg.Addresses.Public, "mesh", cfg.Addresses.Mesh,
		"admin", cfg.Addresses.Admin, "data", cfg.Data, "pid", os.Getpid())
	n, err := open(ctx, node.Options{Config: cfg, Telemetry: tel, Sockets: sockets, RenewAfter: renewAfter})
	if err != nil {
		return fmt.Errorf("open node: %w", err)
	}
	// Only now: a second process on the same folder fails before this.
	removePID, err := writePID(cfg.Data)
	if err != nil {
		return errors.Join(err, n.Close())
	}
	defer removePID()
	defer p.reloadOn(ctx, n, mux, tel.Log)()
	if err := serve(ctx, n, p.endTime); err != nil {
		return fmt.Errorf("run node: %w", err)
	}
	return nil
}

// reasons gives what fails in a probe as one text.
func reasons(probe *telemetry.Probe) string {
	var texts []string
	for _, r := range probe.Failing() {
		texts = append(texts, r.Name+": "+r.Reason)
	}
	return strings.Join(texts, "; ")
}

var errStuck = errors.New("it had to stop, but does not close: the process ends without that")

// serve runs a node to its end and closes it. Of one that had to stop by itself
// and does not close in time it leaves everything to the end of the process.
func serve(ctx context.Context, n Node, endTime time.Duration) error {
	ended := make(chan error, 1)
	go func() {
		err := n.Run(ctx)
		ended <- errors.Join(err, n.Close())
	}()
	select {
	case err := <-ended:
		return err
	case <-n.Failed():
	}
	limit := time.NewTimer(endTime)
	defer limit.Stop()
	select {
	case err := <-ended:
		return err
	case <-limit.C:
		return errStuck
	}
}

// installGoMetrics is here and not in a package of the node because hashicorp's
// libraries know one sink per process.
func installGoMetrics(tel *telemetry.Telemetry) error {
	sink, err := tel.GoMetricsSink()
	if err != nil {
		return err
	}
	cfg := gometrics.DefaultConfig("")
	cfg.EnableHostname = false
	cfg.EnableRuntimeMetrics = false
	if _, err := gometrics.NewGlobal(cfg, sink); err != nil {
		return fmt.Errorf("install metrics sink: %w", err)
	}
	return nil
}

// admin is the admin HTTP server.
type admin struct {
	server *http.Server
	done   chan error
}

func serveAdmin(listener net.Listener, tel *telemetry.Telemetry, handler http.Handler) *admin {
	a := &admin{
		server: &http.Server{
			Handler: handler, ReadHeaderTimeout: 5 * time.Second,
			ErrorLog: telemetry.StdLog(tel.Log, "admin"),
		},
		done: make(chan error, 1),
	}
	go func() { a.done <- a.server.Serve(listener) }()
	return a
}

func (a *admin) close() error {
	err := a.server.Close()
	if served := <-a.done; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	if err != nil {
		return fmt.Errorf("close admin address: %w", err)
	}
	return nil
}

// PIDFile is the name, in the data folder, of the file that tells a supervisor
// which process runs the node. It is there while the node runs, and after a
// kill until the next start.
const PIDFile = "node.pid"

func writePID(data string) (remove func(), err error) {
	path := filepath.Join(data, PIDFile)
	if err := os.WriteFile(path, []byte(strconv.Itoa(os.Getpid())+"\n"), 0o600); err != nil {
		return nil, fmt.Errorf("write process id: %w", err)
	}
	return func() { _ = os.Remove(path) }, nil
}
