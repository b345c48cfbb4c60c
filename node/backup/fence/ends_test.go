package fence

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/wallet"
)

// scripted is a replica that stays in a state which a real one only passes through. The tests of
// package drill use real replicas.
type scripted struct {
	leader string
	// local is its verdict before a barrier, and confirmed the one after it. The barrier fails if
	// that is undecided.
	local, confirmed verdict
	current          atomic.Bool
}

func leading(v verdict) *scripted { return &scripted{leader: "self", local: v, confirmed: v} }
func lagging() *scripted          { return &scripted{leader: "peer", local: lacks} }

func (r *scripted) Leader() string { return r.leader }
func (r *scripted) Leads() bool    { return r.leader == "self" }

func (r *scripted) compare(context.Context, backup.End) verdict {
	if r.current.Load() {
		return r.confirmed
	}
	return r.local
}

func (r *scripted) confirm(context.Context) error {
	if r.confirmed == undecided {
		return errors.New("leadership lost")
	}
	r.current.Store(true)
	return nil
}

func endsOf(groups ...uint32) func(context.Context) ([]backup.End, error) {
	return func(context.Context) (ends []backup.End, _ error) {
		for _, group := range groups {
			ends = append(ends, backup.End{Group: group, Index: 9, Seq: 9})
		}
		return ends, nil
	}
}

func unreachable(context.Context) ([]backup.End, error) { return nil, errors.New("no route") }

// voter starts a fence, and then opens the replicas of shards 1, 2 and so on, as a node does.
func voter(t *testing.T, cfg Config, peer *Fence, shards ...Replica) (*Fence, func()) {
	t.Helper()
	var open atomic.Bool
	if cfg.Store = (objectstore.Dir{Root: t.TempDir()}); cfg.DataDir == "" {
		cfg.DataDir = t.TempDir()
	}
	cfg.Replica = func(group uint32) Replica {
		if !open.Load() || int(group) > len(shards) {
			return nil
		}
		return shards[group-1]
	}
	f, stop := start(t, cfg, peer)
	synctest.Wait() // so that the first question always goes to the peer
	open.Store(true)
	advance(time.Second)
	return f, stop
}

func wantCode(t *testing.T, f *Fence, shard uint32, want wallet.Code) {
	t.Helper()
	var got wallet.Code
	if r, ok := errors.AsType[*wallet.Refusal](f.Refusal(shard)); ok {
		got = r.Code
	}
	if got != want {
		t.Errorf("a write to shard %d gets %q, want %q", shard, got, want)
	}
}

func wantUploads(t *testing.T, f *Fence, want bool) {
	t.Helper()
	store := f.Guard(f.cfg.Store)
	for _, err := range []error{store.Put(t.Context(), "object", strings.NewReader("")), store.Delete(t.Context(), "object")} {
		if (err == nil) != want {
			t.Errorf("a change to the backup returns %v", err)
		}
	}
}

func TestEnds_OnlyAConfirmedLeaderProvesALoss(t *testing.T) {
	for name, c := range map[string]struct {
		own, peer Replica
		want      wallet.Code
	}{
		"a leader that lacks the end":      {leading(lacks), lagging(), leader.CodeClusterReplaced},
		"its follower":                     {lagging(), leading(lacks), leader.CodeClusterReplaced},
		"a voter without the shard":        {nil, leading(lacks), leader.CodeClusterReplaced},
		"a lagging follower":               {lagging(), leading(includes), ""},
		"a leader that is still replaying": {&scripted{leader: "self", local: lacks, confirmed: includes}, lagging(), ""},
		"an unreadable record":             {leading(passed), lagging(), ""},
		"a deposed leader":                 {&scripted{leader: "self", local: lacks}, lagging(), consensus.CodeNotReady},
		"a deposed leader's successor":     {&scripted{leader: "self", local: lacks}, leading(includes), ""},
		"no leader":                        {lagging(), lagging(), consensus.CodeNotReady},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				peer, _ := voter(t, Config{Ends: unreachable}, nil, c.peer)
				f, _ := voter(t, Config{Ends: endsOf(1)}, peer, c.own)
				advance(window)
				wantCode(t, f, 1, c.want)
				wantUploads(t, f, c.want == "")
				if wantUploads(t, peer, false); c.want != leader.CodeClusterReplaced {
					wantCode(t, peer, 1, "")
				}
			})
		})
	}
}

func TestEnds_VotersWithoutTheTargetAskTheirOwnLeader(t *testing.T) {
	for theirs, want := range map[verdict]wallet.Code{lacks: leader.CodeClusterReplaced, includes: ""} {
		synctest.Test(t, func(t *testing.T) {
			theirLeader, _ := voter(t, Config{Ends: unreachable}, nil, leading(theirs))
			cutOff, _ := voter(t, Config{Ends: unreachable}, theirLeader, lagging())
			voter(t, Config{Ends: endsOf(1)}, cutOff, leading(lacks))
			wantCode(t, cutOff, 2, want)
			wantCode(t, theirLeader, 2, want)
		})
	}
}

func TestEnds_UndecidedShardDelaysOthersOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := voter(t, Config{Ends: endsOf(1, 2)}, nil, leading(includes), &scripted{})
		wantCode(t, f, 1, consensus.CodeNotReady)
		advance(startTimeout)
		wantCode(t, f, 1, "")
		wantCode(t, f, 2, consensus.CodeNotReady)
		wantUploads(t, f, true)
	})
}

type fencedGauge struct{ atomic.Bool }

func (g *fencedGauge) Lineage(fenced bool, _ int, _ bool) { g.Store(fenced) }

func TestEnds_ProofLastsUntilItIsRefuted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, gauge := t.TempDir(), &fencedGauge{}
		f, stop := voter(t, Config{DataDir: dir}, nil, leading(lacks))
		if f.Suspect(t.Context(), backup.End{Group: 1, Index: 9}) == nil {
			t.Error("the backup's status would not say that the cluster is behind")
		}
		wantUploads(t, f, false)
		stop()

		f, stop = voter(t, Config{DataDir: dir, Ends: unreachable, Metrics: gauge}, nil, leading(passed))
		if wantCode(t, f, 1, leader.CodeClusterReplaced); !gauge.Load() || !f.IsSidelined() {
			t.Error("the cluster must raise the alert and prune nothing")
		}
		stop()
		wantCode(t, New(Config{Cluster: "recovered", DataDir: dir, Log: slog.New(slog.DiscardHandler)}), 1, "")

		f, stop = voter(t, Config{DataDir: dir}, nil, leading(includes))
		wantCode(t, f, 1, "")
		stop()
		wantCode(t, New(f.cfg), 1, "")
	})
}
