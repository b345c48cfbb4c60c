package sim

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api/dsse"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/internal/scale"
	"github.com/edgereel/edgereel/chaos/swap"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

const (
	// maxOverhead limits the bytes on the wire for each byte that has to be transferred.
	maxOverhead = 1.5
	// transferLimit is several times what the worst link needs.
	transferLimit = 8 * time.Minute
	// officeHost is a client whose links are as bad as those between the nodes.
	officeHost = "distant-office"
)

// TestLinks_TransfersFinish runs each kind of transfer over drawn links, while a player plays.
// Odd seeds have five voters. With seed 0, every link is the worst that can be drawn.
func TestLinks_TransfersFinish(t *testing.T) {
	tier.CI(t)
	first, count := uint64(0), tier.Size[uint64](1, 12)
	if seed, err := strconv.ParseUint(os.Getenv("EDGEREEL_SIM_SEED"), 10, 64); err == nil {
		first, count = seed, 1
	}
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := startLinkRun(t, seed)
				last := len(r.members) - 1
				r.Kill(0, last)
				r.fillJournal()
				defer r.keepPlaying()()
				r.catchUp("a returning voter", last, func() error { return r.Start(t.Context(), last) })
				r.Kill(0, last)
				r.catchUp("an empty voter", last, func() error { return r.rejoin(t.Context(), last, r.groupsOf(0)) })
				office := r.distantClient()
				r.followFeed(office)
				r.pushLargeModule(office)
				r.moveShardFrom(last)
			})
		})
	}
}

func drawLink(seed uint64, random *rand.Rand) simnet.Path {
	path := simnet.Path{Delay: 150 * time.Millisecond, Jitter: 2 * time.Millisecond, Loss: 0.02, BandwidthMbit: 2}
	if seed > 0 {
		path.Delay = time.Duration(1+random.IntN(150)) * time.Millisecond
		path.Loss *= random.Float64()
		path.BandwidthMbit *= math.Pow(50, random.Float64())
		path.LossBurst = time.Duration(random.IntN(2)*random.IntN(100)) * time.Millisecond
	}
	return path
}

// linkRun is a cluster with one shard, which the first member leads.
type linkRun struct {
	*Cluster

	t        *testing.T
	local    *client.Client
	sessions []*client.Session
	// pushedBytes is the size of the pushed module, which a new voter fetches too.
	pushedBytes int64
}

func (r *linkRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func startLinkRun(t *testing.T, seed uint64) *linkRun {
	t.Helper()
	r, random, logs := &linkRun{t: t}, rand.New(rand.NewPCG(seed, 80)), &Tail{}
	cfg := ClusterConfig{
		Dir: t.TempDir(), Seed: seed, Shards: 1, SegmentRecords: 4096, Between: drawLink(seed, random), LogOutput: logs,
		Regions: []string{"eu-west", "us-east", "ap-south", "sa-east", "af-south"}[:3+seed%2*2],
		Raft:    config.Raft{DiskTimeoutMS: 20_000},
	}
	if seed%3 == 0 { // replicas catch up from a snapshot and old segments instead of the log
		cfg.Raft.SnapshotEntries, cfg.Raft.TrailingEntries, cfg.Raft.SnapshotCheckMS = 100, 50, 5000
	}
	var err error
	r.Cluster, err = NewCluster(t.Context(), cfg)
	r.must(err)
	t.Cleanup(func() {
		for line := range strings.Lines(logs.String()) {
			if t.Failed() && !strings.Contains(line, "memberlist") {
				t.Log(strings.TrimSpace(line))
			}
		}
		r.Close()
		<-time.After(Settle)
	})
	t.Logf("added hosts: %+v", cfg.Between)
	for i, a := range r.members {
		for _, b := range r.members[:i] {
			path := drawLink(seed, random)
			r.network.SetLink(a.Name, b.Name, path)
			t.Logf("%s and %s: %+v", a.Name, b.Name, path)
		}
	}
	wait.For(t.Context(), 30*time.Second) // leadership returns to the shard's home
	r.must(r.Recovered(t.Context(), time.Minute))
	r.local, err = r.Client(t.Context(), "players", r.members[0].Region, client.Config{})
	r.must(err)
	t.Cleanup(func() { r.local.Close() })
	return r
}

func playLinkStep(ctx context.Context, s *client.Session) error {
	bet := client.Bet{Mode: "base", StakeMinor: 100}
	if s.OpenRound() != nil {
		bet = client.Bet{Action: 1}
	}
	_, err := s.Play(ctx, bet)
	return err
}

// fillJournal plays a little more than one segment.
func (r *linkRun) fillJournal() {
	const players, steps = 50, 100
	ctx := r.t.Context()
	seats, err := load.OpenSeats(ctx, r.local, r.operatorToken, players, load.OpenConfig{
		Currency: "EUR", HomeRegions: r.cfg.Regions[:1], AmountMinor: 1e7, TTLSeconds: 86400, Name: "links", Concurrency: players,
	})
	r.must(err)
	r.sessions = make([]*client.Session, players)
	var playing errgroup.Group
	for i, seat := range seats {
		playing.Go(func() (err error) {
			r.sessions[i], err = r.local.Player(seat.Token, seat.Wallet).Sit(ctx, "comet-spins", "luck")
			for step := 0; step < steps && err == nil; step++ {
				err = playLinkStep(ctx, r.sessions[i])
			}
			return err
		})
	}
	r.must(playing.Wait())
	wait.For(ctx, 10*time.Second) // a snapshot may be due
}

// keepPlaying fails the test if a step fails before stop is called.
func (r *linkRun) keepPlaying() (stop func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		var longest time.Duration
		for wait.For(ctx, 3*time.Second) {
			began := time.Now()
			if err := playLinkStep(r.t.Context(), r.sessions[0]); err != nil {
				r.t.Errorf("play failed during a transfer: %v", err)
				return
			}
			longest = max(longest, time.Since(began))
		}
		r.t.Logf("the longest step took %s", longest)
	}()
	return func() {
		cancel()
		<-done
	}
}

// measure runs a transfer, which returns its size, and compares that with what was sent to the
// receivers. It deducts the traffic that continues afterwards.
func (r *linkRun) measure(name string, receivers []string, transfer func() (sizeBytes int64)) {
	const settle, sample = 3 * time.Second, 9 * time.Second
	sent := func() (sum float64) {
		for _, to := range receivers {
			sum += float64(r.network.SentBytes(officeHost, to))
			for _, from := range r.members {
				sum += float64(r.network.SentBytes(from.Name, to))
			}
		}
		return sum
	}
	before, began := sent(), time.Now()
	size := transfer()
	took := time.Since(began)
	wait.For(r.t.Context(), settle)
	after := sent()
	wait.For(r.t.Context(), sample)
	idle := (sent() - after) * (took + settle).Seconds() / sample.Seconds()
	ratio := (after - before - idle) / float64(size)
	r.t.Logf("%s: %d kB in %s, sent %.2f times, besides %.0f kB of other traffic", name, size/1000, took.Round(time.Second), ratio, idle/1000)
	if ratio > maxOverhead {
		r.t.Errorf("%s sent %.2f times its bytes", name, ratio)
	}
}

// catchUp measures how a member gets the shard's state and its whole history.
func (r *linkRun) catchUp(name string, member int, start func() error) {
	m, source := r.members[member], r.members[0]
	r.measure(name, []string{m.Name}, func() int64 {
		goal, _ := source.Node.Journal(1).Last()
		size := source.Node.Journal(1).Bytes() + r.pushedBytes
		r.must(start())
		r.must(r.until(r.t.Context(), transferLimit, func() error {
			journal := m.Node.Journal(1)
			if journal == nil {
				return fmt.Errorf("%s has no replica", name)
			}
			if seq, _ := journal.Last(); seq < goal || len(journal.Unavailable()) > 0 {
				return fmt.Errorf("%s is at %d of %d, and lacks %v", name, seq, goal, journal.Unavailable())
			}
			return nil
		}))
		return size
	})
}

// largestFileBytes returns 0 if the directory does not exist.
func largestFileBytes(dir string) (largest int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, _ error) error {
		if info != nil && !info.IsDir() {
			largest = max(largest, info.Size())
		}
		return nil
	})
	return largest
}

func (r *linkRun) moveShardFrom(member int) {
	ctx, cancel := context.WithTimeout(r.t.Context(), transferLimit)
	defer cancel()
	move := r.planMove(scale.Admin{Client: r.local, Token: r.operatorToken, Nodes: []string{r.members[0].Name}}, member)
	r.must(r.addVoter(ctx, move.admin, r.members[member].Region))
	r.catchUp("a moved shard", move.to, func() error { return move.run(ctx, Fault{}, false) })
}

func (r *linkRun) distantClient() *client.Client {
	c, err := r.Client(r.t.Context(), officeHost, "", client.Config{})
	r.must(err)
	r.t.Cleanup(func() { c.Close() })
	return c
}

func (r *linkRun) followFeed(office *client.Client) {
	ctx, cancel := context.WithTimeout(r.t.Context(), transferLimit)
	defer cancel()
	goal, _ := r.members[0].Node.Journal(1).Last()
	r.measure("the feed", []string{officeHost}, func() (size int64) {
		for res, err := range office.Feed(func() (string, error) { return r.operatorToken, nil }).Follow(ctx, &edgereelv1.FollowRequest{After: &edgereelv1.Cursor{Shard: 1}}) {
			r.must(err)
			if size += int64(proto.Size(res)); res.GetCursor().GetSeq() >= goal {
				break
			}
		}
		return size
	})
}

// largeTable returns a game of some megabytes that does not compress, and its PAR sheet. The long
// tier's is larger, because its fast links lose up to a megabyte at the end of slow start.
func (r *linkRun) largeTable() (module, sheet []byte) {
	var books, weights []byte
	random, noise := rand.NewChaCha8([32]byte{}), make([]byte, 1000)
	for i := range tier.Size(2000, 6000) {
		_, _ = random.Read(noise)
		books = fmt.Appendf(books, `{"id":%d,"payoutMultiplier":%d,"events":[{"noise":"%x"}]}`+"\n", i+1, i%2*190, noise)
		weights = fmt.Appendf(weights, "%d,1,%d\n", i+1, i%2*190)
	}
	path := filepath.Join(r.t.TempDir(), "coin.table")
	r.must(table.Import(path, table.ImportConfig{ID: "coin", Release: "1.0.1", Name: "Coin", Content: fstest.MapFS{
		"index.json":  {Data: []byte(`{"modes":[{"name":"base","cost":1,"events":"books.jsonl","weights":"weights.csv"}]}`)},
		"books.jsonl": {Data: books},
		"weights.csv": {Data: weights},
	}}))
	module, err := os.ReadFile(path)
	r.must(err)
	game, err := table.OpenBytes(module)
	r.must(err)
	defer game.Close()
	par, err := gate.TablePAR(game)
	r.must(err)
	sheet, err = json.Marshal(par)
	r.must(err)
	return module, sheet
}

// pushLargeModule uploads a module, waits until every node has it, and downloads it again.
func (r *linkRun) pushLargeModule(office *client.Client) {
	ctx, cancel := context.WithTimeout(r.t.Context(), 2*transferLimit)
	defer cancel()
	module, sheet := r.largeTable()
	digest := sha256.Sum256(module)
	r.pushedBytes = int64(len(module))

	public, private, err := ed25519.GenerateKey(nil)
	r.must(err)
	_, err = r.local.Studio(r.operatorToken).AddKey(ctx, &edgereelv1.AddStudioKeyRequest{Studio: "acme", PublicKey: public, Person: "ada", Reason: "simulation"})
	r.must(err)
	envelope, err := dsse.Sign(dsse.Release{Studio: "acme", Game: "coin", Version: "1.0.1"},
		dsse.Subject{Module: digest, ParSheet: sha256.Sum256(sheet)}, private)
	r.must(err)

	var nodes []string
	for _, m := range r.members {
		nodes = append(nodes, m.Name)
	}
	studio := office.Studio(r.operatorToken)
	r.measure("a large module", nodes, func() int64 {
		pushed, err := studio.Push(ctx, client.Pushed{Module: module, Envelope: envelope, ParSheet: sheet, Rounds: 1000, Person: "ada"}, func(*edgereelv1.PushResponse) {})
		if err != nil || len(pushed.GetFailures()) > 0 {
			r.t.Fatalf("push: %v %v", err, pushed.GetFailures())
		}
		r.must(r.until(ctx, transferLimit, func() error {
			for _, m := range r.members {
				if largestFileBytes(filepath.Join(m.config.Data, "blobs")) < int64(len(module)) {
					return fmt.Errorf("%s lacks the module", m.Name)
				}
			}
			return nil
		}))
		return int64(len(nodes) * len(module))
	})
	release := swap.Swap{Studio: studio, Game: "coin", Reason: "only a module that has been live can be downloaded"}
	r.must(release.Approve(ctx))
	r.must(release.Live(ctx))
	wait.For(ctx, 3*time.Second) // every node learns of it
	r.measure("its download", []string{officeHost}, func() int64 {
		r.must(studio.Download(ctx, fmt.Sprintf("%x", digest), io.Discard, nil))
		return int64(len(module))
	})
}
