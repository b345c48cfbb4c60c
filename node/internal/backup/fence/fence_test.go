package fence

import (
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

	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/backup/lineage"
	"github.com/edgereel/edgereel/internal/util/objectstore"
)

var key = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

type noMetrics struct{}

func (noMetrics) Lineage(bool, int, bool) {}

type meshTo struct{ peer *Fence }

func (m meshTo) Call(_ context.Context, _, _ string, body []byte) ([]byte, error) {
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
	cfg.Cluster, cfg.SigningKey, cfg.Metrics, cfg.Log = "old", key, noMetrics{}, slog.New(slog.DiscardHandler)
	cfg.Mesh, cfg.Peers = meshTo{peer}, func() []string { return []string{"peer"} }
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
func advance(d time.Duration) { <-time.After(d) }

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
