package fence

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/storage/objectstore"
)

var key = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

type noMetrics struct{}

func (noMetrics) Lineage(bool, int, bool) {}

type meshTo struct{ peer *Fence }

func (m meshTo) Call(ctx context.Context, _, method string, body []byte) ([]byte, error) {
	if method == MethodEnd {
		return m.peer.ServeEnd(ctx, body)
	}
	return m.peer.Serve(body)
}

type hung struct{ objectstore.Store }

func (hung) List(ctx context.Context, _, _ string) iter.Seq2[objectstore.Object, error] {
	return func(yield func(objectstore.Object, error) bool) {
		<-ctx.Done()
		yield(objectstore.Object{}, ctx.Err())
	}
}

func start(t *testing.T, cfg Config, peer *Fence) (f *Fence, stop func()) {
	t.Helper()
	cfg.Cluster, cfg.SigningKey, cfg.Metrics, cfg.Log = "old", key, cmp.Or[Metrics](cfg.Metrics, noMetrics{}), slog.New(slog.DiscardHandler)
	cfg.Peers, cfg.LeaderOf = func() []string { return []string{"peer"} }, func(uint32) string { return "" }
	if cfg.Mesh == nil {
		cfg.Mesh = meshTo{peer}
	}
	if cfg.Ends == nil {
		cfg.Ends = endsOf()
	}
	f = New(cfg)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { f.Run(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	f.AwaitFirstCheck(ctx)
	return f, stop
}

func read(t *testing.T, store objectstore.Store) (*lineage.Target, lineage.Tree) {
	t.Helper()
	target := &lineage.Target{Store: store, Signer: backup.SignerOf(key)}
	tree, err := target.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return target, tree
}

func declare(t *testing.T, store objectstore.Store, cluster string, role lineage.Role) {
	t.Helper()
	target, tree := read(t, store)
	r, err := tree.Declare(lineage.Record{Cluster: cluster, Role: role}, []string{"old"})
	if err == nil {
		err = target.Write(t.Context(), key, tree.With(r))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// advance moves the virtual clock of the bubble.
// advance also waits for the goroutines that wake at the same instant.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// window is the time within which GUARANTEES promises that a running cluster stops.
const window = 25 * time.Second

func TestFence_OneVoterThatReachesTheTargetStopsAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := objectstore.Dir{Root: t.TempDir()}
		cutOff, _ := start(t, Config{DataDir: t.TempDir(), Store: hung{}}, nil)
		start(t, Config{DataDir: t.TempDir(), Store: store}, cutOff)
		if advance(time.Hour); cutOff.ReplacedBy() != "" || cutOff.State().Err == nil {
			t.Fatalf("an unreachable target must be reported and stop nothing: %+v", cutOff.State())
		}
		declare(t, store, "new", lineage.Takeover)
		if advance(window); cutOff.ReplacedBy() != "new" {
			t.Fatal("the takeover did not reach the voter")
		}
		declare(t, store, "old", lineage.Takeover)
		if advance(window); cutOff.ReplacedBy() != "" {
			t.Fatal("the takeover was not undone")
		}
	})
}

func TestFence_OutlastsTheRecordInTheTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, dir := objectstore.Dir{Root: t.TempDir()}, t.TempDir()
		declare(t, store, "new", lineage.Takeover)
		f, stop := start(t, Config{DataDir: dir, Store: store}, nil)
		if f.ReplacedBy() != "new" {
			t.Fatal("the node would have started to serve")
		}
		if err := os.RemoveAll(filepath.Join(store.Root, lineage.Prefix)); err != nil {
			t.Fatal(err)
		}
		advance(window)
		if _, tree := read(t, store); tree.ReplacedBy("old") != "new" {
			t.Error("the record was not written again")
		}
		stop()
		if f, _ = start(t, Config{DataDir: dir, Store: hung{}}, nil); f.ReplacedBy() != "new" {
			t.Error("a restart without the target lifted the fence")
		}
	})
}

func TestFence_RecoveredCopyStaysACopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := objectstore.Dir{Root: t.TempDir()}
		declare(t, store, "staging", lineage.Copy)
		start(t, Config{DataDir: t.TempDir(), Store: store, RecoveredFrom: "staging"}, nil)
		synctest.Wait()
		if _, tree := read(t, store); tree.CopyOf("old") != "staging" {
			t.Errorf("%+v", tree.Records())
		}
	})
}

// A sidelined cluster may share its archive with production, so it must not prune.
func TestFence_IsSidelined(t *testing.T) {
	type records = []lineage.Record
	restored := func(cluster, parent string, role lineage.Role) lineage.Record {
		return lineage.Record{Cluster: cluster, Role: role, Origin: lineage.Origin{Parent: parent}}
	}
	staging, takeover := restored("staging", "prod", lineage.Copy), restored("next", "prod", lineage.Takeover)
	for _, c := range []struct {
		name, cluster, recoveredFrom string
		declared                     records
		want                         bool
	}{
		{"never restored", "prod", "", nil, false},
		{"copy", "staging", "", records{staging}, true},
		{"source of a copy", "prod", "", records{staging}, false},
		{"takeover of a copy", "next", "", records{staging, restored("next", "staging", lineage.Takeover)}, true},
		{"recovered from a copy", "next", "staging", records{staging}, true},
		{"recovered from production", "next", "prod", records{staging}, false},
		{"promoted copy", "staging", "", records{staging, {Cluster: "staging", Role: lineage.Takeover}}, false},
		{"replaced", "prod", "", records{takeover}, true},
		{"takeover", "next", "", records{takeover}, false},
		{"reinstated", "prod", "", records{takeover, {Cluster: "prod", Role: lineage.Takeover}}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			var tree lineage.Tree
			for _, r := range c.declared {
				declared, err := tree.Declare(r, []string{"prod"})
				if err != nil {
					t.Fatal(err)
				}
				tree = tree.With(declared)
			}
			cfg := Config{Cluster: c.cluster, RecoveredFrom: c.recoveredFrom, DataDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
			f := New(cfg)
			if _, err := f.Serve(tree.Encode()); err != nil || f.IsSidelined() != c.want {
				t.Errorf("IsSidelined() = %t, want %t (%v)", f.IsSidelined(), c.want, err)
			}
			f.save()
			if got := New(cfg).IsSidelined(); got != c.want {
				t.Errorf("after a restart, IsSidelined() = %t, want %t", got, c.want)
			}
		})
	}
	if (*Fence)(nil).IsSidelined() {
		t.Error("an edge, which has no fence, is sidelined")
	}
}
