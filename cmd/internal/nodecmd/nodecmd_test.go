package nodecmd_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// oneNode writes the configuration of a cluster of one and the files it names.
func oneNode(t *testing.T) (path string, cfg config.Config) {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"ca", "cert", "key", "seeds", "tokens", "directory", "data/x"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	port, err := provision.FreePorts(2)
	if err != nil {
		t.Fatal(err)
	}
	admin, public := net.JoinHostPort(provision.Loopback, strconv.Itoa(port)), net.JoinHostPort(provision.Loopback, strconv.Itoa(port+1))
	cfg = config.Config{
		Version: 1, Cluster: "dev", Node: "a", Region: "r", Data: "data",
		Roles:     []config.Role{config.RoleEdge, config.RoleVoter},
		Addresses: config.Addresses{Public: public, Admin: admin},
		Identity:  config.Identity{CA: "ca", Cert: "cert", Key: "key"},
		Keys:      config.Keys{Seeds: "seeds", Tokens: "tokens", Directory: "directory"},
		Peers:     []config.Peer{{Node: "a", Region: "r", Mesh: public, Public: public}},
		Shards:    []config.Shard{{ID: 1, Home: "r", Voters: []string{"a"}}},
	}
	path = filepath.Join(dir, "node.yaml")
	if err := cfg.Write(path); err != nil {
		t.Fatal(err)
	}
	return path, cfg
}

// closeSockets does what a node does in the end.
func closeSockets(t *testing.T, o node.Options) {
	t.Helper()
	if o.Sockets.Admin != nil {
		t.Error("the node is given the admin address, which is served already")
	}
	if err := errors.Join(o.Sockets.Mesh.Close(), o.Sockets.PublicTCP.Close()); err != nil {
		t.Error(err)
	}
}

// given is the seam's far side: what Run does between open and close is given.
type given struct {
	run    func(ctx context.Context) error
	failed chan struct{}
	closed bool
}

func (n *given) Failed() <-chan struct{} { return n.failed }

func (n *given) Run(ctx context.Context) error { return n.run(ctx) }

func (n *given) Close() error {
	n.closed = true
	return nil
}

func get(t *testing.T, url string) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

func TestRun_AdminAnswersBeforeTheNodeIsOpen(t *testing.T) {
	path, cfg := oneNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	n := &given{}
	open := func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		got, tel := o.Config, o.Telemetry
		if code, body := get(t, "http://"+cfg.Addresses.Admin+"/healthz/startup"); code != http.StatusServiceUnavailable {
			t.Errorf("startup before opening = %d: %s", code, body)
		}
		if code, _ := get(t, "http://"+cfg.Addresses.Admin+"/healthz/live"); code != http.StatusOK {
			t.Errorf("live before opening = %d", code)
		}
		n.run = func(ctx context.Context) error {
			tel.Health.Started()
			if code, body := get(t, "http://"+cfg.Addresses.Admin+"/healthz/ready"); code != http.StatusOK {
				t.Errorf("ready = %d: %s", code, body)
			}
			text, err := os.ReadFile(filepath.Join(got.Data, nodecmd.PIDFile))
			if err != nil || strings.TrimSpace(string(text)) != strconv.Itoa(os.Getpid()) {
				t.Errorf("process id file: %q, %v", text, err)
			}
			cancel()
			<-ctx.Done()
			return nil
		}
		return n, nil
	}
	if err := nodecmd.RunWith(ctx, nodecmd.Options{Config: path}, open); err != nil {
		t.Fatal(err)
	}
	if !n.closed {
		t.Error("the node is not closed")
	}
	if _, err := os.Stat(filepath.Join(filepath.Dir(path), "data", nodecmd.PIDFile)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the process id file is left: %v", err)
	}
}

// systemd hears that a node is ready when the health route says so, and that it stops.
func TestRun_TellsSystemd(t *testing.T) {
	path, cfg := oneNode(t)
	socket := filepath.Join(t.TempDir(), "s")
	supervisor, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Skipf("no such sockets here: %v", err)
	}
	defer supervisor.Close()
	t.Setenv("NOTIFY_SOCKET", socket)
	hears := func(word string) error {
		if err := supervisor.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
			return err
		}
		for buffer := make([]byte, 4096); ; {
			n, err := supervisor.Read(buffer)
			if err != nil || strings.Contains(string(buffer[:n]), word) {
				return err
			}
			if word != "READY=1" && strings.Contains(string(buffer[:n]), "READY=1") {
				return fmt.Errorf("%s where %s is due", buffer[:n], word)
			}
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	open := func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		return &given{run: func(context.Context) error {
			if err := hears("STATUS=not ready: started: the node is starting"); err != nil {
				return err
			}
			o.Telemetry.Health.Started()
			if err := hears("READY=1"); err != nil {
				return err
			}
			if code, body := get(t, "http://"+cfg.Addresses.Admin+"/healthz/ready"); code != http.StatusOK {
				t.Errorf("ready = %d: %s", code, body)
			}
			cancel()
			return hears("STOPPING=1") // before the node has stopped
		}}, nil
	}
	if err := nodecmd.RunWith(ctx, nodecmd.Options{Config: path}, open); err != nil {
		t.Error(err)
	}
}

func TestRun_StopsOnASignal(t *testing.T) {
	path, _ := oneNode(t)
	open := func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		return &given{run: func(ctx context.Context) error {
			self, err := os.FindProcess(os.Getpid())
			if err != nil {
				return err
			}
			if err := self.Signal(os.Interrupt); err != nil {
				return err
			}
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(10 * time.Second):
				return errors.New("the signal did not arrive")
			}
		}}, nil
	}
	if err := nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path}, open); err != nil {
		t.Error(err)
	}
}

// reloading is a node that can read its certificates again.
type reloading struct {
	*given
	reloaded chan struct{}
}

func (n *reloading) Reload() error {
	n.reloaded <- struct{}{}
	return errors.New("no such file")
}

// SIGHUP has a node read its certificates again and never ends it, whatever they are.
func TestRun_ReloadsOnHangup(t *testing.T) {
	path, _ := oneNode(t)
	open := func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		n := &reloading{given: &given{}, reloaded: make(chan struct{})}
		n.run = func(ctx context.Context) error {
			self, err := os.FindProcess(os.Getpid())
			if err != nil {
				return err
			}
			for range 2 {
				if err := self.Signal(syscall.SIGHUP); err != nil {
					return err
				}
				select {
				case <-n.reloaded:
				case <-ctx.Done():
					return errors.New("the signal ended the node")
				}
			}
			return nil
		}
		return n, nil
	}
	if err := nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path}, open); err != nil {
		t.Error(err)
	}
}

// A node that had to stop and cannot close, as when its disk does not answer,
// does not keep the process.
func TestRun_EndsWithoutClosing(t *testing.T) {
	path, _ := oneNode(t)
	failed, over := make(chan struct{}), make(chan struct{})
	defer close(over)
	open := func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		return &given{failed: failed, run: func(context.Context) error {
			close(failed)
			<-over
			return nil
		}}, nil
	}
	err := nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path, EndTime: time.Millisecond}, open)
	if err == nil || !strings.Contains(err.Error(), "did not close") || nodecmd.ExitCode(err) != nodecmd.ExitFailed {
		t.Errorf("%v, exit %d", err, nodecmd.ExitCode(err))
	}
}

func TestRun_Fails(t *testing.T) {
	path, cfg := oneNode(t)
	broken := errors.New("disk is broken")
	fails := func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		return &given{run: func(context.Context) error { return broken }}, nil
	}
	err := nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path}, fails)
	if !errors.Is(err, broken) || nodecmd.ExitCode(err) != nodecmd.ExitFailed {
		t.Errorf("node that fails: %v, exit %d", err, nodecmd.ExitCode(err))
	}
	err = nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path + ".none"}, fails)
	if nodecmd.ExitCode(err) != nodecmd.ExitUsage {
		t.Errorf("no configuration: %v, exit %d", err, nodecmd.ExitCode(err))
	}
	unfit := func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		return nil, &config.Problem{Key: "shards", Text: "the data folder began with others"}
	}
	if err = nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path}, unfit); nodecmd.ExitCode(err) != nodecmd.ExitUsage {
		t.Errorf("a configuration that the data folder refuses: %v, exit %d", err, nodecmd.ExitCode(err))
	}
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", cfg.Addresses.Admin)
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	err = nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path}, fails)
	if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("addresses.admin %s", cfg.Addresses.Admin)) {
		t.Errorf("port in use: %v", err)
	}
}

// A node that asks for a fresh copy is opened again on the same addresses, and only once.
func TestRun_OpensAgainForAFreshCopy(t *testing.T) {
	path, cfg := oneNode(t)
	var opened []*given
	open := func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		if len(opened) > 0 && !opened[0].closed {
			t.Error("the first node is still open")
		}
		n := &given{run: func(context.Context) error {
			o.Telemetry.Health.Started()
			if code, body := get(t, "http://"+cfg.Addresses.Admin+"/healthz/ready"); code != http.StatusOK {
				t.Errorf("ready = %d: %s", code, body)
			}
			o.Telemetry.Health.Draining()
			if o.RenewAfter > 0 && len(opened) < 3 {
				return node.ErrRenews
			}
			return nil
		}}
		opened = append(opened, n)
		return n, nil
	}
	if err := nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path}, open); err != nil || len(opened) != 2 {
		t.Errorf("%d nodes were opened, want 2; error %v", len(opened), err)
	}
}
