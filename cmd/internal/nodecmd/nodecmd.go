// Package nodecmd implements `edgereel node --config FILE`. It manages the process
// around a node; the node itself is in package node.
//
// The admin server runs from before log replay until after shutdown. SIGTERM or SIGINT
// starts a graceful shutdown, which drains players and transfers leadership, and a
// second signal terminates the process immediately. SIGHUP reloads the certificates
// and the configuration. The process notifies systemd when it is ready, and its exit
// code shows why it stopped.
package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	gometrics "github.com/hashicorp/go-metrics"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/telemetry"
)

// Exit codes of the command.
const (
	ExitOK = 0
	// ExitFailed means that the node could not start or hit a fatal error.
	ExitFailed = 1
	// ExitUsage means that the configuration is invalid, so a restart will not help.
	ExitUsage = 2
)

// ExitCode returns the exit code for an error from Run.
func ExitCode(err error) int {
	var bad *config.Error
	var unfit *config.Problem // a valid configuration that conflicts with the data directory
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
	// Run serves until ctx is done, then shuts down gracefully and returns nil. It
	// returns an error after a fatal failure.
	Run(ctx context.Context) error
	// Failed returns a channel that is closed when the node hits a fatal error.
	Failed() <-chan struct{}
	// Close releases the node's resources. It is called after Run returns.
	Close() error
}

// Open creates a node, which takes ownership of the sockets in options. The admin
// socket is not included, because this package already serves it.
type Open func(ctx context.Context, options node.Options) (Node, error)

func openNode(ctx context.Context, options node.Options) (Node, error) {
	n, err := node.New(ctx, options)
	if err != nil {
		return nil, err
	}
	return n, nil
}

// Options holds the flags of the command.
type Options struct {
	Config string `help:"Path of the node's configuration file." required:"" placeholder:"FILE" type:"path"`
	// EndTime is how long a node may take to close after a fatal error. Zero means 5
	// s.
	EndTime time.Duration `kong:"-"`
}

// endTime is the default EndTime. Without a limit, a node that failed because its disk
// hangs would block forever while closing its files.
const endTime = 5 * time.Second

// flushTime limits how long shutdown waits to export the remaining traces.
const flushTime = 2 * time.Second

// Run runs a node until ctx is done or a signal requests a graceful shutdown.
func Run(ctx context.Context, o Options) error { return RunWith(ctx, o, openNode) }

// RunWith is like Run but uses the given function to create the node.
func RunWith(ctx context.Context, o Options, open Open) error {
	cfg, digest, err := loadConfig(ctx, o.Config)
	if err != nil {
		return err
	}
	defer Room()()
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // register early, so that SIGHUP never kills a starting node
	defer signal.Stop(hangups)
	// Without a handler, a log reader that exits would kill the node at its next line.
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)
	// Restore the default handlers after the first signal, so that a second one kills
	// the process.
	defer context.AfterFunc(ctx, stop)()

	p := &process{path: o.Config, cfg: cfg, digest: digest, open: open, hangups: hangups, endTime: cmp.Or(o.EndTime, endTime)}
	stopping, notifyErr := Start(ctx, os.Getenv, Service{Ready: p.notReady, Live: p.notLive, Sent: p.notified})
	defer stopping()
	p.notifyErr = notifyErr
	if err := p.run(ctx, renewAfter); !errors.Is(err, node.ErrRenews) {
		return err
	}
	if ctx.Err() != nil {
		return nil // shutdown was requested; the next start replaces the replica
	}
	// Replace a diverged replica only once. If it diverges again, a human must
	// investigate.
	return p.run(ctx, 0)
}

// loadConfig is [config.LoadWithDigest] with a time limit, because it touches every key file.
func loadConfig(ctx context.Context, path string) (config.Config, string, error) {
	type loaded struct {
		cfg    config.Config
		digest string
	}
	l, err := stall.OnFile(ctx, path, func() (l loaded, err error) {
		l.cfg, l.digest, err = config.LoadWithDigest(path, os.Environ())
		return l, err
	})
	if errors.Is(err, stall.ErrHangs) {
		err = fmt.Errorf("check the mounts of the configuration and of the files that it names: %w", err)
	}
	return l.cfg, l.digest, err
}

// renewAfter is how long the node waits before it replaces a diverged replica. The
// delay gives Prometheus time to alert on the divergence.
const renewAfter = 3 * time.Minute

// process holds the state that survives an in-process restart of the node.
type process struct {
	path    string
	cfg     config.Config
	digest  string // of the sources of cfg
	open    Open
	hangups <-chan os.Signal
	endTime time.Duration
	// notifyErr is the error from connecting to systemd, if any.
	notifyErr error
	// tel belongs to the current node. It is nil before the first start.
	tel atomic.Pointer[telemetry.Telemetry]
}

func (p *process) notified(err error) {
	if tel := p.tel.Load(); tel != nil {
		tel.Metrics.Uses("systemd")(err)
	}
}

func (p *process) notReady() string {
	if tel := p.tel.Load(); tel != nil {
		return reasons(tel.Health.Ready)
	}
	return "the process is starting"
}

func (p *process) notLive() string {
	if tel := p.tel.Load(); tel != nil {
		return reasons(tel.Health.Live)
	}
	return ""
}

// run runs one node with a new telemetry instance.
func (p *process) run(ctx context.Context, renewAfter time.Duration) error {
	cfg := p.cfg
	tel, err := telemetry.New(telemetry.Config{
		Cluster: cfg.Cluster, Node: cfg.Node, Region: cfg.Region, Build: node.Build(), OwnsProcess: true, QueueLog: true,
		LogLevel: cfg.Telemetry.LogLevel, OTLPEndpoint: cfg.Telemetry.OTLPEndpoint, TraceRatio: cfg.Telemetry.TraceRatio,
	})
	if err != nil {
		return fmt.Errorf("start telemetry: %w", err)
	}
	defer tel.FlushLog()
	// Libraries that use package log would write to standard error, which can block too.
	defer log.SetOutput(log.Writer())
	log.SetOutput(telemetry.StdLog(tel.Log, "library").Writer())
	p.tel.Store(tel)
	switch err = p.runWith(ctx, tel, renewAfter); {
	case errors.Is(err, node.ErrRenews):
		tel.Log.Warn("restarting the node to recover a stopped replica")
	case err != nil:
		tel.Log.Error("the node is exiting", "error", err)
	default:
		tel.Log.Info("the node has stopped as planned")
	}
	flush, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTime)
	defer cancel()
	if lost := tel.Close(flush); lost != nil {
		tel.Log.Warn("cannot export the remaining traces", "error", lost)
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
	if p.notifyErr != nil {
		tel.Log.Warn("cannot send status notifications to the supervisor", "error", p.notifyErr)
	}
	if err := installGoMetrics(tel); err != nil {
		return err
	}
	tel.Log.Info("the node starts", "build", node.Build(), "public", cfg.Addresses.Public, "mesh", cfg.Addresses.Mesh,
		"admin", cfg.Addresses.Admin, "data", cfg.Data, "pid", os.Getpid())
	options := node.Options{Config: cfg, Telemetry: tel, Sockets: sockets, RenewAfter: renewAfter, Binary: runningBinary(), SettingsDigest: p.digest, ConfigFile: p.path}
	if !cfg.HasRole(config.RoleVoter) {
		bytes, restore := Limit(os.DirFS("/"))
		defer restore()
		options.MemoryBytes = bytes
	}
	n, err := open(ctx, options)
	if err != nil {
		return fmt.Errorf("open node: %w", err)
	}
	// Write the PID file only after the node has opened its data directory. A second
	// process fails to open that directory, so it cannot overwrite the file.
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

// runningBinary returns the path of the executable. On Linux, it leads to the running file even
// after an upgrade has installed another.
func runningBinary() string {
	path, err := os.Executable()
	if err != nil || runtime.GOOS == "linux" {
		return "/proc/self/exe"
	}
	return path
}

// reasons joins the failing conditions of a probe into one string.
func reasons(probe *telemetry.Probe) string {
	var texts []string
	for _, r := range probe.Failing() {
		texts = append(texts, r.Name+": "+r.Reason)
	}
	return strings.Join(texts, "; ")
}

var errStuck = errors.New("the node failed and did not close in time; exiting anyway")

// serve runs a node until it stops, and closes it. If the node fails and does not
// close within endTime, serve returns errStuck and leaves cleanup to the process exit.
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

// installGoMetrics installs the metrics sink for the HashiCorp libraries. The sink is
// global to the process, so this cannot be done in package node.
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

// PIDFile is the file in the data directory that holds the node's process ID. It is
// removed on exit. If the process is killed, the file remains until the next start.
const PIDFile = "node.pid"

func writePID(data string) (remove func(), err error) {
	path := filepath.Join(data, PIDFile)
	if err := os.WriteFile(path, []byte(strconv.Itoa(os.Getpid())+"\n"), 0o600); err != nil {
		return nil, fmt.Errorf("write process id: %w", err)
	}
	return func() { _ = os.Remove(path) }, nil
}
