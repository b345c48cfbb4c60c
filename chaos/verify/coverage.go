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
	// StepsNotReplayed counts the game steps whose session was opened before the range, or
	// before the end of a written-off range.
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
	if last, _ := a.chain.Head(); last >= x.fromSeq {
		c.FromSeq, c.ToSeq, c.HeadSeq = x.fromSeq, last, max(c.HeadSeq, last)
	}
	linkLost := len(x.first.writtenOff) > 0 && x.first.writtenOff[0].FromSeq == x.fromSeq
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
