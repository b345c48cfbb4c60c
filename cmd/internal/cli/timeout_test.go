package cli

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// withSharedTimeout returns the context of a command that was given --timeout.
func withSharedTimeout(t *testing.T, timeout time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithValue(t.Context(), timeoutKey{}, timeout), timeout)
	t.Cleanup(cancel)
	return ctx
}

// dialFakes connects to fake nodes with a cluster file that lists a and b.
func dialFakes(ctx context.Context, t *testing.T, nodes admintest.Nodes, opts admin.Options) *admin.Client {
	t.Helper()
	file := &clusterfile.File{OperatorToken: admintest.Token("admin"), Nodes: []clusterfile.Node{{Node: "a", API: "a:1"}, {Node: "b", API: "b:1"}}}
	c, err := dialWith(ctx, file, client.Config{HTTP: nodes}, opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// drainingNode reports its status. If it is stalled, it never completes a drain.
type drainingNode struct {
	statusNode

	stalled bool
}

func (n drainingNode) Drain(ctx context.Context, _ *edgereelv1.DrainRequest) (*edgereelv1.DrainResponse, error) {
	if n.stalled {
		<-ctx.Done()
	}
	return &edgereelv1.DrainResponse{}, ctx.Err()
}

func TestTimeout_IsNotSpentOnOneNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := withSharedTimeout(t, 5*time.Minute)
		c := dialFakes(ctx, t, admintest.Nodes{
			"a": drainingNode{statusNode{status: &edgereelv1.StatusResponse{Node: "a"}}, true},
			"b": drainingNode{statusNode{status: &edgereelv1.StatusResponse{Node: "b"}}, false},
		}, admin.Options{})
		began := time.Now()
		if err := c.Drain(ctx, "b"); err != nil || time.Since(began) > time.Minute {
			t.Errorf("the drain took %v: %v", time.Since(began), err)
		}
	})
}

func TestTimeout_ExtendsTheDefaultLimit(t *testing.T) {
	const timeout = 2 * time.Minute
	for name, call := range map[string]func(context.Context, *testing.T) error{
		"cluster audit-log": func(ctx context.Context, t *testing.T) error {
			t.Helper()
			_, err := new(clusterAuditLog).collect(ctx, dialFakes(ctx, t, nil, admin.Options{}), &edgereelv1.ReadAuditLogRequest{})
			return err
		},
		"wallet statement": func(ctx context.Context, t *testing.T) error {
			t.Helper()
			c := dialFakes(ctx, t, nil, failingOver(ctx))
			_, err := new(walletStatement).collect(ctx, c.Operator(c.Token), &edgereelv1.GetStatementRequest{Wallet: "w"})
			return err
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			if err := call(withSharedTimeout(t, timeout), t); err == nil || time.Since(began) != timeout {
				t.Errorf("%s gave up after %v: %v", name, time.Since(began), err)
			}
		})
	}
}

func TestTimeout_LimitsAMoveWithoutWait(t *testing.T) {
	node := httptest.NewUnstartedServer(http.NotFoundHandler())
	defer node.Close() // it listens, but never responds
	other := httptest.NewTLSServer(http.NotFoundHandler())
	other.Close()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"ca.pem": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: other.Certificate().Raw})),
		"cluster.json": fmt.Sprintf(`{"schema":1,"ca":"ca.pem","operator_token":%q,"nodes":[{"node":"a","region":"west","api":%q}]}`,
			admintest.Token("admin"), node.Listener.Addr()),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	var out strings.Builder
	args := strings.Fields("studio retire owl-run@1.0.0 --person ben --reason old --timeout 10ms --cluster")
	code := Main(ctx, append(args, filepath.Join(dir, "cluster.json")), nil, &out, &out)
	if code != ExitFailed || ctx.Err() != nil || !strings.Contains(out.String(), "deadline exceeded") {
		t.Errorf("exit code %d, and the test's deadline reports %v: %s", code, ctx.Err(), &out)
	}
}

func TestTimeout_AWrittenBundleIsAChange(t *testing.T) {
	dir := t.TempDir()
	bundle := filepath.Join(dir, "bundle.tar.gz")
	var out, said strings.Builder
	code := Main(t.Context(), []string{"support-bundle", "--cluster", filepath.Join(dir, "none.json"), "--config", joinFile(t), "--out", bundle, "--timeout", "1ns"}, nil, &out, &said)
	if _, err := os.Stat(bundle); err != nil || code != ExitFailed || !strings.HasPrefix(said.String(), "edgereel: unknown: timed out") {
		t.Errorf("exit code %d, and the bundle's error is %v: %s", code, err, &said)
	}
}
