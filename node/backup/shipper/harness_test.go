package shipper

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"
	"github.com/hashicorp/raft"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) { os.Exit(tier.InMemory(m).Run()) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const testInterval = config.DefaultIntervalSeconds * time.Second

// clockReading is the command that can wait.
const clockReading = "clock"

// cluster runs the shippers of several voters in virtual time, over one log per group and a
// real directory. The tests of package node use real Raft groups.
type cluster struct {
	t         *testing.T
	dir       objectstore.Dir
	key       *age.X25519Identity
	retention time.Duration
	// placed and logs have each group's voters and entries. log is that of group 0.
	placed [][]string
	logs   []*raft.InmemStore
	log    *raft.InmemStore
	keys   atomic.Pointer[backup.Keys]
	gaps   atomic.Int64
	voters map[string]*voter
	// Each registrySeq adds a module, which takes blobDelay to upload. The state needs
	// the modules up to approvedSeq.
	registrySeq, approvedSeq atomic.Uint64
	blobDelay                atomic.Int64
	// suspected is the index of the last end that a node did not continue.
	suspected atomic.Uint64
	// ahead is the error of cluster time. timeUnknown keeps starting nodes from learning that time.
	ahead       atomic.Int64
	timeUnknown atomic.Bool
	// writes includes listings.
	writes, reads atomic.Int64
}

// voter is a node and its connection to the target. Its region is the first letter of its name.
type voter struct {
	objectstore.Dir

	c       *cluster
	service Service
	stop    func()
	// The faults of the replicas and of writes to the target.
	unfit, readOnly, snapshotsFail    atomic.Bool
	getDelay, putDelay, snapshotDelay atomic.Int64
	// checkpointDelay applies to group 1.
	checkpointDelay atomic.Int64
}

// source is a voter's replica of a group.
type source struct {
	*voter

	id uint32
}

func newCluster(t *testing.T, retention time.Duration, options ...func(*cluster)) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: objectstore.Dir{Root: t.TempDir()}, retention: retention, placed: [][]string{{"a", "b", "c"}}, voters: map[string]*voter{}}
	for _, option := range options {
		option(c)
	}
	for range c.placed {
		c.logs = append(c.logs, raft.NewInmemStore())
	}
	c.log = c.logs[0]
	c.keys.Store(&backup.Keys{KeyIDs: []string{"k1"}, Shards: c.groups()[1:]})
	c.commit()
	c.restartWithNewKey()
	c.play(8)
	return c
}

// twelveShards spreads the shards over the voters of three regions, differently in each.
func twelveShards(votersPerRegion int) func(*cluster) {
	return func(c *cluster) {
		c.placed = make([][]string, 13)
		for id := range c.placed {
			for i, region := range []string{"a", "b", "c"} {
				c.placed[id] = append(c.placed[id], region+strings.Repeat("+", id>>i%votersPerRegion))
			}
		}
	}
}

func (c *cluster) groups() (ids []uint32) {
	for id := range c.placed {
		ids = append(ids, uint32(id))
	}
	return ids
}

func (c *cluster) restartWithNewKey() {
	var err error
	c.key, err = age.GenerateX25519Identity()
	must(c.t, err)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.placed...)))) {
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
		Node: name, Writer: w, Retention: c.retention, Groups: c.groups, Keys: c, Metrics: c, Now: c.now, AwaitTime: c.awaitTime, Log: slog.New(slog.DiscardHandler),
		VotersOf: func(id uint32) []string { return c.placed[id] }, RegionOf: func(node string) string { return node[:1] },
		Interval: testInterval,
		Suspect:  func(_ context.Context, end backup.End) error { c.suspected.Store(end.Index); return nil },
	})}
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	for _, id := range c.groups() {
		if slices.Contains(c.placed[id], name) {
			running.Go(func() { v.service.Shipper.Offer(ctx, id, source{v, id}) })
		}
	}
	synctest.Wait()
	running.Go(func() { v.service.Shipper.Run(ctx) })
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
	for _, id := range c.groups() {
		c.commitTo(id, "")
	}
}

// commitTo commits a command, which defaults to its index.
func (c *cluster) commitTo(group uint32, command string) {
	last, _ := c.logs[group].LastIndex()
	must(c.t, c.logs[group].StoreLog(&raft.Log{Index: last + 1, Term: 1, Data: []byte(cmp.Or(command, fmt.Sprint(last+1))), AppendedAt: time.Now()}))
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

// status returns what a node last saw of group 0.
func (c *cluster) status(node string) *edgereelv1.BackupGroup {
	res, err := c.voters[node].service.GetBackup(c.t.Context(), nil)
	must(c.t, err)
	return res.GetGroups()[0]
}

func (c *cluster) head() backup.Head {
	head, err := c.open().Head(c.t.Context(), 0)
	must(c.t, err)
	return head
}

// remove deletes the files that match a pattern.
func (c *cluster) remove(pattern string) {
	c.t.Helper()
	paths, _ := filepath.Glob(filepath.Join(c.dir.Root, pattern))
	if len(paths) == 0 {
		c.t.Fatalf("nothing matches %s", pattern)
	}
	for _, path := range paths {
		must(c.t, os.RemoveAll(path))
	}
}

func (c *cluster) wantUploader(want string) {
	c.t.Helper()
	if got := c.head().Node; got != want {
		c.t.Fatalf("%q uploads, want %s", got, want)
	}
}

func (c *cluster) backUpNow() {
	_, err := c.voters["a"].service.BackUpNow(c.t.Context(), nil)
	must(c.t, err)
}

// completeBackup does what `backup now` does, through a node that does not upload.
func (c *cluster) completeBackup(within time.Duration) {
	c.t.Helper()
	began := time.Now()
	c.backUpNow()
	for st := c.status("c"); st.GetSnapshotMs() <= began.UnixMilli() || !st.GetHistoryComplete(); st = c.status("c") {
		if wait.For(c.t.Context(), time.Second/4); time.Since(began) > within {
			c.t.Fatalf("the backup is not complete: %v", st)
		}
	}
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
	v.c.writes.Add(1)
	return v.Dir.Put(ctx, name, r)
}

func (v *voter) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	v.c.reads.Add(1)
	wait.For(ctx, time.Duration(v.getDelay.Load()))
	return v.Dir.Get(ctx, name)
}

func (v *voter) Stat(ctx context.Context, name string) (objectstore.Object, error) {
	v.c.reads.Add(1)
	return v.Dir.Stat(ctx, name)
}

func (v *voter) Dirs(ctx context.Context, prefix string) ([]string, error) {
	v.c.writes.Add(1)
	return v.Dir.Dirs(ctx, prefix)
}

// List counts a request for each page of S3.
func (v *voter) List(ctx context.Context, prefix, after string) iter.Seq2[objectstore.Object, error] {
	return func(yield func(objectstore.Object, error) bool) {
		v.c.writes.Add(1)
		listed := 0
		v.Dir.List(ctx, prefix, after)(func(o objectstore.Object, err error) bool {
			if listed++; listed%1000 == 0 {
				v.c.writes.Add(1)
			}
			return yield(o, err)
		})
	}
}

func (v source) Voters() []string                         { return v.c.placed[v.id] }
func (source) Contradicts(backup.Position) bool           { return false }
func (source) CanWait(command []byte) bool                { return string(command) == clockReading }
func (v source) Entry(index uint64, into *raft.Log) error { return v.c.logs[v.id].GetLog(index, into) }

func (v source) Applied() uint64 {
	last, _ := v.c.logs[v.id].LastIndex()
	return last
}

func (v source) Requires(known func(backup.Manifest) bool) (modules []backup.Manifest) {
	for seq := range v.c.approvedSeq.Load() {
		if m := backup.BlobManifest([32]byte{byte(seq)}); !known(m) {
			modules = append(modules, m)
		}
	}
	return modules
}

func (v source) UploadHistory(ctx context.Context, w *backup.Writer, h *History, _ func() bool) error {
	for h.wantSeq = v.c.registrySeq.Load(); h.Seq < h.wantSeq; h.Seq++ {
		wait.For(ctx, time.Duration(v.c.blobDelay.Load()))
		if _, err := w.Put(ctx, backup.BlobManifest([32]byte{byte(h.Seq)}), func(io.Writer) error { return nil }); err != nil {
			return err
		}
	}
	return nil
}

// ReplaceHistory costs the one listing that TestReplaceHistory allows a real shard.
func (v source) ReplaceHistory(context.Context, *backup.Writer, History, *Search, func() bool) (bool, error) {
	v.c.writes.Add(1)
	return true, nil
}

func (v source) Checkpoint(ctx context.Context) (backup.Position, error) {
	if v.id == 1 {
		wait.For(ctx, time.Duration(v.checkpointDelay.Load()))
	}
	if v.unfit.Load() {
		return backup.Position{}, errors.New("diverged")
	}
	var l raft.Log
	err := v.Entry(v.Applied(), &l)
	return backup.Position{Index: l.Index, Seq: v.c.registrySeq.Load(), ToMS: l.AppendedAt.UnixMilli(), RestorePointMS: v.c.now().UnixMilli()}, err
}

func (v source) Snapshot(ctx context.Context, upload func(backup.Manifest, func(io.Writer) error) error) error {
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
