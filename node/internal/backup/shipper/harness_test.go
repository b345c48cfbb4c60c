package shipper

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/hashicorp/raft"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/testkit/tier"
	"github.com/edgereel/edgereel/internal/util/objectstore"
	"github.com/edgereel/edgereel/internal/util/wait"
)

func TestMain(m *testing.M) { os.Exit(tier.InMemory(m).Run()) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster runs the shippers of three voters in virtual time, over one log and a real
// directory. The tests of package node use real Raft groups.
type cluster struct {
	t         *testing.T
	dir       objectstore.Dir
	key       *age.X25519Identity
	retention time.Duration
	log       *raft.InmemStore
	leader    atomic.Value
	keys      atomic.Pointer[backup.Keys]
	gaps      atomic.Int64
	voters    map[string]*voter
	// blobDelay is the time that the blobs of a new registrySeq take to upload.
	registrySeq atomic.Uint64
	blobDelay   atomic.Int64
}

// voter is a node's replica and its connection to the target.
type voter struct {
	objectstore.Dir

	c       *cluster
	service Service
	stop    func()
	// The faults of the replica and of writes to the target.
	unfit, readOnly, snapshotsFail atomic.Bool
	putDelay, snapshotDelay        atomic.Int64
}

func newCluster(t *testing.T, retention time.Duration) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: objectstore.Dir{Root: t.TempDir()}, retention: retention, log: raft.NewInmemStore(), voters: map[string]*voter{}}
	c.leader.Store("a")
	c.keys.Store(&backup.Keys{KeyIDs: []string{"k1"}})
	c.commit()
	c.restartWithNewKey()
	c.play(6)
	return c
}

func (c *cluster) restartWithNewKey() {
	var err error
	c.key, err = age.GenerateX25519Identity()
	must(c.t, err)
	for _, name := range []string{"a", "b", "c"} {
		c.start(name, c.dir)
	}
}

func (c *cluster) start(name string, dir objectstore.Dir) {
	if old := c.voters[name]; old != nil {
		old.stop()
	}
	v := &voter{Dir: dir, c: c}
	w, err := backup.NewWriter(backup.WriterConfig{
		Store: v, Cluster: "test", Node: name, Recipients: []string{c.key.Recipient().String()}, SigningKey: ed25519.NewKeyFromSeed(make([]byte, 32)),
	})
	must(c.t, err)
	v.service = Service{Voter: true, Shipper: New(Config{
		Node: name, Writer: w, Retention: c.retention, Groups: func() []uint32 { return []uint32{0} }, Keys: c, Metrics: c, Now: time.Now, Log: slog.New(slog.DiscardHandler),
	})}
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { v.service.Shipper.Run(ctx) })
	running.Go(func() { v.service.Shipper.Offer(ctx, 0, v) })
	v.stop = func() { cancel(); running.Wait() }
	c.t.Cleanup(v.stop)
	c.voters[name] = v
	wait.For(ctx, 130*time.Millisecond) // nodes do not tick at the same instant
}

func (c *cluster) last() uint64 {
	last, _ := c.log.LastIndex()
	return last
}

func (c *cluster) commit() {
	index := c.last() + 1
	must(c.t, c.log.StoreLog(&raft.Log{Index: index, Term: 1, Data: fmt.Append(nil, index), AppendedAt: time.Now()}))
}

// play commits one entry a second.
func (c *cluster) play(seconds int) {
	for range seconds {
		c.commit()
		wait.For(c.t.Context(), time.Second)
	}
}

// playProtected also checks each second that a restore would lose less than 10 s.
func (c *cluster) playProtected(seconds int) {
	c.t.Helper()
	r := c.open()
	for range seconds {
		c.play(1)
		chain, err := r.Chain(c.t.Context(), 0, backup.Latest)
		must(c.t, err)
		if age := time.Since(time.UnixMilli(chain.End.RestorePointMS)); age >= 10*time.Second || c.last()-chain.End.Index >= 10 {
			c.t.Fatalf("the backup is %v old, at entry %d of %d", age, chain.End.Index, c.last())
		}
	}
	must(c.t, c.restore(backup.Latest))
}

func (c *cluster) open() *backup.Reader {
	c.t.Helper()
	r, err := backup.Open(c.t.Context(), backup.ReaderConfig{Store: c.dir, Cluster: "test", Identities: []age.Identity{c.key}})
	must(c.t, err)
	return r
}

// restore decrypts a chain and checks that it has every entry.
func (c *cluster) restore(atMS int64) error {
	c.t.Helper()
	ctx, r := c.t.Context(), c.open()
	chain, err := r.Chain(ctx, 0, atMS)
	if err != nil {
		return err
	}
	state, err := r.ReadAll(ctx, chain.Snapshot)
	must(c.t, err)
	index := chain.Snapshot.Index
	for _, m := range chain.Entries {
		logs, err := r.Entries(ctx, m)
		must(c.t, errors.Join(err, r.Keys.Covers(m)))
		for _, l := range logs {
			if l.Index == index+1 {
				index, state = l.Index, l.Data
			}
		}
	}
	if string(state) != fmt.Sprint(chain.End.Index) {
		c.t.Fatalf("the replay ends at %s, want %d", state, chain.End.Index)
	}
	return nil
}

func (c *cluster) objects(prefix string) (n int) {
	for _, err := range c.dir.List(c.t.Context(), prefix, "") {
		must(c.t, err)
		n++
	}
	return n
}

func (c *cluster) status(node string) *edgereelv1.BackupGroup {
	res, err := c.voters[node].service.GetBackup(c.t.Context(), nil)
	must(c.t, err)
	return res.GetGroups()[0]
}

func (c *cluster) wantUploader(want string) {
	c.t.Helper()
	if got := c.status("a").GetNode(); got != want {
		c.t.Fatalf("%q uploads, want %s", got, want)
	}
}

func (c *cluster) backUpNow() {
	_, err := c.voters["a"].service.BackUpNow(c.t.Context(), nil)
	must(c.t, err)
}

func (c *cluster) Bundle() (*backup.Keys, error)                    { return c.keys.Load(), nil }
func (c *cluster) BackupGap(uint32)                                 { c.gaps.Add(1) }
func (*cluster) BackupGroup(uint32, int64, int64, bool, bool, bool) {}
func (*cluster) BackupUploaded(uint32, int64)                       {}
func (*cluster) BackupDrills(int64, int64)                          {}

func (v *voter) Put(ctx context.Context, name string, r io.Reader) error {
	if v.readOnly.Load() {
		return errors.New("access denied")
	}
	wait.For(ctx, time.Duration(v.putDelay.Load()))
	return v.Dir.Put(ctx, name, r)
}

func (v *voter) Leader() string                           { return fmt.Sprint(v.c.leader.Load()) }
func (*voter) Voters() []string                           { return []string{"a", "b", "c"} }
func (*voter) Contradicts(backup.Position) bool           { return false }
func (v *voter) Entry(index uint64, into *raft.Log) error { return v.c.log.GetLog(index, into) }

func (v *voter) UploadHistory(ctx context.Context, _ *backup.Writer, h *History, _ func() bool) error {
	if h.wantSeq = v.c.registrySeq.Load(); h.Seq < h.wantSeq {
		wait.For(ctx, time.Duration(v.c.blobDelay.Load()))
		h.Seq = h.wantSeq
	}
	return nil
}

func (v *voter) Checkpoint(context.Context) (backup.Position, error) {
	if v.unfit.Load() {
		return backup.Position{}, errors.New("diverged")
	}
	var l raft.Log
	err := v.Entry(v.c.last(), &l)
	return backup.Position{Index: l.Index, Seq: v.c.registrySeq.Load(), ToMS: l.AppendedAt.UnixMilli(), RestorePointMS: time.Now().UnixMilli()}, err
}

func (v *voter) Snapshot(ctx context.Context, upload func(backup.Manifest, func(io.Writer) error) error) error {
	at, err := v.Checkpoint(ctx)
	if err != nil {
		return err
	}
	if v.snapshotsFail.Load() {
		return errors.New("request too large")
	}
	return upload(backup.Manifest{Position: at}, func(w io.Writer) error {
		wait.For(ctx, time.Duration(v.snapshotDelay.Load()))
		_, err := fmt.Fprint(w, at.Index)
		return err
	})
}
