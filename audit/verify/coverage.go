package verify

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
)

// Range is a range of sequence numbers, including both ends.
type Range struct {
	FromSeq uint64 `json:"from_seq"`
	ToSeq   uint64 `json:"to_seq"` // in a request, 0 means the head
}

// Coverage is the part of a shard that a run checked.
type Coverage struct {
	Shard   uint32 `json:"shard"`
	FromSeq uint64 `json:"from_seq"` // the first sequence that this run checked; 0 if it checked none
	ToSeq   uint64 `json:"to_seq"`   // the last one
	HeadSeq uint64 `json:"head_seq"` // the shard's highest known sequence
	// CheckpointSeq is the sequence up to which earlier runs checked the shard. It is 0
	// unless this run confirmed that the journal still has the same chain hash there.
	CheckpointSeq uint64 `json:"checkpoint_seq"`
	// Recovered is true if the cluster was restored or recovered after the checkpoint.
	Recovered  bool    `json:"recovered"`
	WrittenOff []Range `json:"written_off"` // what this run or earlier ones skipped, because it is lost
	// PrunedSeq is the last sequence that was deleted after the retention term, and PrunedHash the
	// chain hash after it. BeginsMS is the time of the next operation.
	PrunedSeq  uint64 `json:"pruned_seq,omitempty"`
	PrunedHash string `json:"pruned_hash,omitempty"`
	BeginsMS   int64  `json:"begins_ms,omitempty"`
	// StepsNotReplayed counts the game steps whose session was opened before the range, or
	// before the end of a written-off or pruned range.
	StepsNotReplayed int `json:"steps_not_replayed"`
	// SeedOrderUnknown counts the sessions whose seed may have been committed in a part that
	// was not read.
	SeedOrderUnknown int `json:"seed_order_unknown"`
}

// ErrBadRange means that a range is invalid, or conflicts with another setting.
var ErrBadRange = errors.New("invalid range")

func (cfg *Config) checkRanges() error {
	if len(cfg.History) > 0 && (len(cfg.Ranges) > 0 || cfg.Checkpoint != "") {
		return fmt.Errorf("%w: a history is compared with the whole ledger, so it cannot be combined with a range or a checkpoint", ErrBadRange)
	}
	if cfg.Checkpoint != "" && cfg.SkipReplay {
		return fmt.Errorf("%w: a checkpoint requires the replay of outcomes", ErrBadRange)
	}
	for _, r := range cfg.Ranges {
		if r.ToSeq != 0 && r.ToSeq < r.FromSeq {
			return fmt.Errorf("%w: it starts at %d, after its end at %d", ErrBadRange, r.FromSeq, r.ToSeq)
		}
		if r.FromSeq != 0 && cfg.Checkpoint != "" {
			return fmt.Errorf("%w: a checkpoint determines the start, so give only an end", ErrBadRange)
		}
	}
	return nil
}

func (cfg *Config) selects(shard uint32) bool {
	_, listed := cfg.Ranges[shard]
	return listed || len(cfg.Ranges) == 0
}

// cover fills in which part of each shard was checked.
func (r *Report) cover(shards []*inspection, heads map[uint32]uint64) {
	r.Coverage = []Coverage{}
	for _, shard := range slices.Sorted(maps.Keys(heads)) {
		c := Coverage{Shard: shard, HeadSeq: heads[shard], WrittenOff: []Range{}}
		if i := slices.IndexFunc(shards, func(x *inspection) bool { return x.result.Shard == shard }); i >= 0 {
			x := shards[i]
			x.cover(&c)
			r.Partial = r.Partial || x.fromSeq > 1 || x.toSeq < c.HeadSeq || len(c.WrittenOff) > 0
		} else {
			r.Partial = true
		}
		r.Coverage = append(r.Coverage, c)
	}
}

func (x *inspection) cover(c *Coverage) {
	a := x.first.audit
	if a == nil {
		return
	}
	c.PrunedSeq, c.PrunedHash, c.BeginsMS = x.first.pruned.GetToSeq(), x.first.pruned.GetHash(), x.first.pruned.GetBeginsMs()
	if last, _ := a.chain.Head(); last >= max(x.fromSeq, c.PrunedSeq+1) {
		c.FromSeq, c.ToSeq, c.HeadSeq = max(x.fromSeq, c.PrunedSeq+1), last, max(c.HeadSeq, last)
	}
	linkLost := len(x.first.writtenOff) > 0 && x.first.writtenOff[0].FromSeq == x.fromSeq || x.resumed.Seq < c.PrunedSeq
	if x.resumed.Seq != 0 && !linkLost && !errors.Is(x.first.broken, errOtherHistory) {
		c.CheckpointSeq, c.Recovered = x.resumed.Seq, a.Epoch != x.resumed.Epoch
	}
	c.WrittenOff = append(c.WrittenOff, a.WrittenOff...)
	c.StepsNotReplayed, c.SeedOrderUnknown = a.notReplayed, a.seeds.unknown
}

// progress adds up the operations that have been checked in all shards.
type progress struct {
	report func(done, total uint64)
	total  uint64

	mu      sync.Mutex
	done    uint64
	byShard map[uint32]uint64
}

func (p *progress) set(shard uint32, done uint64) {
	if p.report == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done = p.done - p.byShard[shard] + done
	p.byShard[shard] = done
	p.report(p.done, p.total)
}
