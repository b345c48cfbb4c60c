package checks

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/storage/blobs"
)

const (
	batchTime = 45 * time.Second
	testSeed  = 77
)

// cluster connects runners through one registry state machine, in virtual time. Its gate plays
// one round per batchTime, and misbehaves as the PAR sheet says.
type cluster struct {
	push.Gate
	*registry.Machine
	t        *testing.T
	blobs    *blobs.Store
	dir      string
	up       sync.Map // running Runners by name
	applying sync.Mutex
	played   atomic.Int64
}

func simulate(t *testing.T, test func(*cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{Machine: registry.NewMachine(), t: t, dir: t.TempDir()}
		var err error
		c.blobs, err = blobs.Open(blobs.Config{Dir: t.TempDir()})
		c.must(err)
		t.Cleanup(func() { c.must(c.blobs.Close()) })
		test(c)
	})
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (*cluster) Leads() bool { return true }

func (c *cluster) Submit(_ context.Context, op registry.Op) (registry.Result, error) {
	c.applying.Lock()
	defer c.applying.Unlock()
	op.ID, op.Version = fmt.Sprint(c.State().Seq()), 3
	command, _ := op.Encode()
	answer, _ := c.Apply(command)
	res, err := registry.DecodeResult(answer)
	if res.Refusal != nil {
		return res, res.Refusal
	}
	return res, err
}

func (c *cluster) Call(_ context.Context, node, _ string, body []byte) ([]byte, error) {
	found, _ := c.up.Load(node)
	r, _ := found.(*Runner)
	return r.Serve(body)
}

func (c *cluster) Prove(ctx context.Context, job push.Job, tell func(string, uint64, uint64)) (*gate.Report, error) {
	switch sheet := string(job.PAR); {
	case sheet == "machine fault" || job.Seed != testSeed:
		return nil, errors.New("cannot fork")
	case sheet == "too costly":
		return nil, &push.Refusal{Reason: "the module\ncrashed"}
	case sheet == "no checkpoints":
		job.Checkpoint = func([]byte) {}
	}
	for done, _ := binary.Uvarint(job.Resume); done < job.Rounds; done++ {
		tell("simulate", done, job.Rounds)
		job.Estimate(gate.Estimate{Remaining: time.Duration(job.Rounds-done) * batchTime})
		if !wait.For(ctx, batchTime) {
			return nil, ctx.Err()
		}
		c.played.Add(1)
		state := binary.AppendUvarint(nil, done+1)
		if string(job.PAR) == "large state" {
			state = append(state, make([]byte, chunkBytes)...)
		}
		job.Checkpoint(state)
	}
	return &gate.Report{Verdict: gate.Unproved}, nil
}

func (c *cluster) start(node string) (_ *Runner, stop func()) {
	r := &Runner{
		Node: node, IsVoter: func() bool { return true }, Registry: c, Gate: c, Mesh: c, Blobs: c.blobs, Dir: c.dir + "/" + node,
		Fetch: func(context.Context, blobs.Digest) error { return nil }, Expire: func(...blobs.Digest) {}, Log: slog.New(slog.DiscardHandler),
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })
	c.up.Store(node, r)
	c.t.Cleanup(running.Wait)
	return r, func() { c.up.Delete(node); cancel(); running.Wait() }
}

// push records a draft for node a. The game's name begins with its studio's.
func (c *cluster) push(game, sheet string, rounds uint64) {
	studio, _, _ := strings.Cut(game, "-")
	key, file := sha256.Sum256([]byte(studio)), sha256.Sum256([]byte(sheet))
	c.must(c.blobs.Put(file, int64(len(sheet)), bytes.NewBufferString(sheet)))
	if c.State().Studio(studio) == nil {
		c.submit(registry.Op{AddKey: &registry.AddKey{Studio: studio, PublicKey: key[:]}})
	}
	c.submit(registry.Op{Draft: &registry.DraftOp{Release: registry.Release{
		Game: game, Version: "1.0.0", Studio: studio, KeyID: registry.KeyID(key[:]), Kind: "wasm", Module: file, ModuleBytes: 1, Envelope: file, ParSheet: file,
		StakeMultipleMinor: 1, Modes: []registry.Mode{{Name: "base", CostX100: 100, RTP: "0.96"}}, Check: &registry.Check{Node: "a", Seed: testSeed, Rounds: rounds},
	}}})
}

func (c *cluster) submit(op registry.Op) {
	op.Person = "ann"
	_, err := c.Submit(c.t.Context(), op)
	c.must(err)
	synctest.Wait()
}

func (c *cluster) expectAfter(d time.Duration, game string, want registry.Phase) *registry.Release {
	c.t.Helper()
	wait.For(c.t.Context(), d)
	synctest.Wait()
	r := c.State().Release(game, "1.0.0")
	if r.Phase != want {
		c.t.Fatalf("%s is %s, want %s: %+v", game, r.Phase, want, r.History)
	}
	return r
}

func TestRunner_ResumesAfterRestart(t *testing.T) {
	for corrupt, wantPlayed := range map[bool]int64{false: 3, true: 5} {
		simulate(t, func(c *cluster) {
			a, stop := c.start("a")
			c.push("acme-1", "honest", 3)
			path := a.checkpointPath(c.expectAfter(2*batchTime, "acme-1", registry.Draft).Attempt)
			stop()
			if corrupt {
				file, err := os.ReadFile(path)
				c.must(err)
				file[len(file)-1] ^= 1
				c.must(os.WriteFile(path, file, 0o600))
			}
			c.start("a")
			c.expectAfter(time.Hour, "acme-1", registry.NeedsReview)
			if _, err := os.Stat(path); c.played.Load() != wantPlayed || err == nil {
				c.t.Errorf("played %d rounds, want %d and no checkpoint left (%v)", c.played.Load(), wantPlayed, err)
			}
		})
	}
}

func TestRunner_AnotherVoterTakesOver(t *testing.T) {
	simulate(t, func(c *cluster) {
		_, stop := c.start("a")
		b, _ := c.start("b")
		c.push("acme-1", "large state", 2)
		if p := b.Progress(c.expectAfter(batchTime+mirrorEvery, "acme-1", registry.Draft)); p.GetNode() != "a" || p.GetDone() != 1 || p.GetRemainingMs() != batchTime.Milliseconds() {
			c.t.Errorf("the other voter reports %v", p)
		}
		stop()
		c.expectAfter(takeOverAfter+pollEvery, "acme-1", registry.Draft)
		c.start("a")
		if r := c.expectAfter(batchTime, "acme-1", registry.NeedsReview); r.Check.Node != "b" || c.played.Load() != 2 {
			c.t.Errorf("%s finished the check after %d rounds, want b and 2", r.Check.Node, c.played.Load())
		}
	})
}

func TestRunner_LongChecksDoNotBlockOthers(t *testing.T) {
	simulate(t, func(c *cluster) {
		c.start("a")
		c.push("hog-1", "no checkpoints", 1000)
		c.push("hog-2", "no checkpoints", 1000)
		c.push("long-1", "honest", 1000)
		c.push("acme-1", "honest", 1)
		c.expectAfter(2*batchTime, "acme-1", registry.NeedsReview)
		c.push("long-2", "honest", 8) // it needs two turns
		c.expectAfter(timeSlice+2*batchTime, "long-2", registry.Draft)
		c.expectAfter(timeSlice+2*batchTime, "long-2", registry.NeedsReview)
	})
}

func TestRunner_UnfinishedChecksAreNotShownWrong(t *testing.T) {
	simulate(t, func(c *cluster) {
		c.start("a")
		c.push("acme-1", "machine fault", 1)
		c.push("acme-2", "too costly", 1)
		c.push("acme-3", "honest", 1000)
		c.submit(registry.Op{Move: &registry.Move{Game: "acme-3", Version: "1.0.0", To: registry.Rejected}})
		c.expectAfter(10*time.Minute, "acme-1", registry.Draft)
		for _, game := range []string{"acme-1", "acme-2", "acme-3"} {
			if r := c.expectAfter(10*time.Minute, game, registry.Rejected); r.Wrong || c.played.Load() != 0 {
				c.t.Errorf("%s: wrong is %t after %d rounds", game, r.Wrong, c.played.Load())
			}
		}
	})
}
