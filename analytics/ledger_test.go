package analytics_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type event = edgereelv1.FeedEvent

// journal is the history of one shard. A record without a kind has no event.
type journal struct {
	records []*event
	epochs  []*edgereelv1.EpochStart
	// prunedTo is the last sequence that has been deleted.
	prunedTo uint64
}

// snapshot is the state of a cluster at one moment. Shard n has the index n-1.
type snapshot struct {
	cluster string
	shards  []journal
}

func (j journal) events() []*event {
	return slices.DeleteFunc(slices.Clone(j.records), func(e *event) bool { return e.GetKind() == "" })
}

// lineage lists the epochs as a voter does, which knows nothing of those that are pruned.
func (j journal) lineage() []*edgereelv1.EpochStart {
	first := len(api.EpochsUpTo(j.epochs, j.prunedTo+1)) - 1
	oldest := &edgereelv1.EpochStart{Epoch: j.epochs[first].GetEpoch(), FirstSeq: 1, Cluster: j.epochs[first].GetCluster()}
	return append([]*edgereelv1.EpochStart{oldest}, j.epochs[first+1:]...)
}

func (s snapshot) events() (events []*event) {
	for _, j := range s.shards {
		events = append(events, j.events()...)
	}
	return events
}

// ledger is the feed of a cluster that changes during a test. Its clock starts 100 days ago and
// moves only by pass, so that dates end without a long wait.
type ledger struct {
	mu  sync.Mutex
	now snapshot
	// past holds every state that the cluster has had.
	past    []snapshot
	clock   time.Time
	down    bool
	changed chan struct{}
}

func newLedger(shards int) *ledger {
	l := &ledger{now: snapshot{cluster: "c0"}, clock: time.Now().AddDate(0, 0, -100), changed: make(chan struct{})}
	for range shards {
		l.addShard()
	}
	return l
}

func (l *ledger) change(apply func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.now.shards = slices.Clone(l.now.shards)
	apply()
	l.past = append(l.past, l.now)
	close(l.changed)
	l.changed = make(chan struct{})
}

func (l *ledger) states() []snapshot {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.past
}

func (l *ledger) state() snapshot {
	states := l.states()
	return states[len(states)-1]
}

func (l *ledger) record(shard int, kind string, at time.Time) *event {
	j := &l.now.shards[shard-1]
	e := &event{Version: 1, Shard: uint32(shard), Epoch: j.epochs[len(j.epochs)-1].GetEpoch(), Seq: uint64(len(j.records) + 1), TimeMs: at.UnixMilli(), Kind: kind}
	e.Id = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, l.now.cluster, "/", shard, "/", e.GetSeq())))
	if kind == "deposit" || kind == "block" {
		e.Operator, e.Wallet, e.Currency, e.Exponent = "acme", fmt.Sprintf("%032x", shard), "EUR", 2
	}
	if kind == "deposit" {
		e.TransactionId, e.AmountMinor, e.ChangeMinor = e.GetId(), int64(e.GetSeq()), int64(e.GetSeq())
	}
	j.records = append(slices.Clip(j.records), e)
	return e
}

// add appends records to a shard, and returns their ids.
func (l *ledger) add(shard int, kinds ...string) (ids []string) {
	l.change(func() {
		for _, kind := range kinds {
			ids = append(ids, l.record(shard, kind, l.clock).GetId())
		}
	})
	return ids
}

func deposits(n int) []string { return slices.Repeat([]string{"deposit"}, n) }

// pass advances the clock and every shard's watermark.
func (l *ledger) pass(d time.Duration) {
	l.change(func() {
		l.clock = l.clock.Add(d)
		for i := range l.now.shards {
			l.record(i+1, "", l.clock)
		}
	})
}

// addLate sets a shard's clock back for one deposit.
func (l *ledger) addLate(shard int, by time.Duration) {
	l.change(func() {
		l.record(shard, "clock_set_back", l.clock.Add(-by))
		l.record(shard, "deposit", l.clock.Add(-by))
	})
}

func (l *ledger) addShard() {
	l.change(func() {
		l.now.shards = append(l.now.shards, journal{epochs: []*edgereelv1.EpochStart{{Epoch: 1, FirstSeq: 1, Cluster: l.now.cluster}}})
		l.record(len(l.now.shards), "", l.clock)
	})
}

// restore replaces the cluster with one from an earlier state. Shards that were added since then are empty.
func (l *ledger) restore(backup snapshot) {
	l.change(func() {
		l.now.cluster = fmt.Sprint("c", len(l.past))
		for i := range l.now.shards {
			j := &l.now.shards[i]
			if j.records, j.epochs = j.records[:1], j.epochs[:1]; i < len(backup.shards) {
				*j = backup.shards[i]
			}
			j.epochs = append(slices.Clip(j.epochs), &edgereelv1.EpochStart{Epoch: uint32(len(j.epochs) + 1), FirstSeq: uint64(len(j.records) + 1), Cluster: l.now.cluster})
			l.record(i+1, "new_epoch", l.clock)
		}
	})
}

func (l *ledger) Shards(context.Context) (shards []uint32, _ error) {
	for i := range l.state().shards {
		shards = append(shards, uint32(i+1))
	}
	return shards, nil
}

func (l *ledger) Follow(ctx context.Context, req *edgereelv1.FollowRequest) iter.Seq2[*edgereelv1.FollowResponse, error] {
	return func(yield func(*edgereelv1.FollowResponse, error) bool) {
		for after := req.GetAfter(); ; {
			res, changed, err := l.respond(after, req.GetFromHead())
			if err = errors.Join(ctx.Err(), err); !yield(res, err) || err != nil {
				return
			}
			if after = res.GetCursor(); after.GetSeq() == res.GetHeadSeq() {
				select {
				case <-changed:
				case <-time.After(15 * time.Second):
				case <-ctx.Done():
				}
			}
		}
	}
}

func (l *ledger) respond(after *edgereelv1.Cursor, fromHead bool) (*edgereelv1.FollowResponse, <-chan struct{}, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.down {
		return nil, nil, errors.New("the cluster is down")
	}
	j := l.now.shards[after.GetShard()-1]
	res, seq := &edgereelv1.FollowResponse{HeadSeq: uint64(len(j.records)), ShardCount: uint32(len(l.now.shards))}, sharedSeq(after, j.lineage())
	switch {
	case seq < after.GetSeq():
		res.Rewind = &edgereelv1.Rewind{KeptSeq: seq, LostToSeq: after.GetSeq(), Epoch: uint32(len(j.epochs)), Cluster: l.now.cluster}
	case seq == 0 && fromHead:
		seq = res.GetHeadSeq()
	case seq == 0 && j.prunedTo > 0:
		res.Gap, seq = &edgereelv1.SequenceRange{FromSeq: 1, ToSeq: j.prunedTo}, j.prunedTo
		res.Pruned = &edgereelv1.PrunedHistory{ToSeq: seq, BeginsMs: j.records[seq].GetTimeMs()}
	case seq < j.prunedTo:
		return nil, nil, api.Error(edgereelv1.Effect_EFFECT_NOT_APPLIED, "pruned", connect.CodeFailedPrecondition, "", "the records are pruned")
	default:
		seq = min(seq+7, res.GetHeadSeq())
		res.Events = journal{records: j.records[after.GetSeq():seq]}.events()
	}
	last := j.records[seq-1]
	res.Cursor = &edgereelv1.Cursor{Shard: last.GetShard(), Epoch: last.GetEpoch(), Seq: seq, Hash: last.GetId(), Epochs: api.EpochsUpTo(j.lineage(), seq)}
	if res.GetGap() == nil {
		res.WatermarkMs = last.GetTimeMs()
	}
	return res, l.changed, nil
}

// sharedSeq returns the last sequence up to a cursor that a history has in common with it.
func sharedSeq(from *edgereelv1.Cursor, epochs []*edgereelv1.EpochStart) uint64 {
	seq := from.GetSeq()
	for _, theirs := range slices.Backward(from.GetEpochs()) {
		switch i := slices.IndexFunc(epochs, func(ours *edgereelv1.EpochStart) bool { return api.SameEpoch(ours, theirs) }); {
		case i < 0:
			seq = min(seq, theirs.GetFirstSeq()-1)
		case i+1 < len(epochs):
			return min(seq, epochs[i+1].GetFirstSeq()-1)
		default:
			return seq
		}
	}
	return seq
}

func idsOf(events []*event) (ids []string) {
	for _, e := range events {
		ids = append(ids, e.GetId())
	}
	return ids
}

func sorted(ids []string) []string { return slices.Sorted(slices.Values(ids)) }
