package restore

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/wallet"
)

// After the voters' clocks are set back, shard time is ahead of them for a while (PROTOCOL 2). A restore
// to a time from the clocks then undoes too much, so its plan looks for that.
const (
	// maxAheadMS is the most by which shard time stays ahead. It follows a larger step at once.
	maxAheadMS = int64(time.Hour / time.Millisecond)
	// clockNoiseMS is the difference that healthy clocks and the delay of reading them explain.
	clockNoiseMS = 2000
	// readingReachMS is how far a reading of the clocks applies. A leader commits one every minute.
	readingReachMS = 75_000
)

// timePair is a shard time, and the time that the clocks showed then.
type timePair struct{ shardMS, clockMS int64 }

// aheadAt returns how far shard time was ahead, if that matters for a restore to atMS, and otherwise 0.
// It matters if operations near the pair can be after atMS in shard time, but not by the clocks.
func (p timePair) aheadAt(atMS int64) int64 {
	aheadMS := p.shardMS - p.clockMS
	if aheadMS <= clockNoiseMS || p.shardMS < atMS-readingReachMS || p.clockMS > atMS+readingReachMS {
		return 0
	}
	return aheadMS
}

// measureShardTime finds how far each shard's time was ahead of the clocks around the requested time.
func (j *Job) measureShardTime(ctx context.Context) error {
	if j.cfg.AtMS == backup.Latest || j.cfg.OnlyHistory {
		return nil
	}
	shards := j.wanted.Keys.Shards
	found := make([]int64, len(shards))
	err := parallel(ctx, len(shards), func(ctx context.Context, i int) (err error) {
		found[i], err = j.wanted.timeAheadMS(ctx, shards[i])
		if backup.DefectOf(err) != "" {
			err = nil // the restore itself reports a defect if it needs that object
		}
		return err
	})
	j.aheadMS = map[uint32]int64{}
	for i, shard := range shards {
		j.aheadMS[shard] = found[i]
	}
	return err
}

// timeAheadMS returns the largest difference that matters. After an error, that covers what was read.
func (s *source) timeAheadMS(ctx context.Context, shard uint32) (aheadMS int64, _ error) {
	chain, found := s.chains[shard]
	if !found {
		return 0, nil
	}
	// The clocks may have been set back to the requested time long after shard time passed it.
	head, err := s.Head(ctx, shard)
	if err != nil && backup.DefectOf(err) == "" {
		return 0, err
	}
	later, laterErr := s.ChainFrom(ctx, backup.Manifest{Group: shard, Position: chain.End}, head, s.atMS+maxAheadMS)
	objects, last := slices.Concat(chain.Entries, later.Entries), chain.Snapshot
	if len(objects) > 0 {
		last = objects[len(objects)-1]
	}
	// The last upload's date shows a step that the shard has not noticed yet.
	aheadMS = timePair{last.ToMS, last.RestorePointMS}.aheadAt(s.atMS)

	objects = slices.DeleteFunc(objects, func(m backup.Manifest) bool { return !mayMatter(m, s.atMS) })
	fetch := func(ctx context.Context, i int) ([]timePair, error) {
		logs, err := s.Entries(ctx, objects[i])
		return clockReadings(logs, objects[i].FromMS), err
	}
	for pairs, err := range backup.Prefetch(ctx, len(objects), readAhead, fetch) {
		if err != nil {
			return aheadMS, err
		}
		for _, pair := range pairs {
			aheadMS = max(aheadMS, pair.aheadAt(s.atMS))
		}
	}
	// The other uploads' dates prove no step, because an election can delay an upload. They do show
	// how large it was before the shard's first reading, which a failover can make smaller.
	if aheadMS > 0 {
		for _, m := range objects {
			aheadMS = max(aheadMS, timePair{m.ToMS, m.RestorePointMS}.aheadAt(s.atMS))
		}
	}
	return aheadMS, laterErr
}

// mayMatter reports whether an object of entries can have a pair that matters. Unless the clocks were
// set back, that is true only within a few minutes of atMS, so a plan downloads little.
func mayMatter(m backup.Manifest, atMS int64) bool {
	// Shard time runs at least nine tenths as fast as the clocks, and a reading precedes each upload.
	earliestClockMS := min(m.RestorePointMS, m.ToMS+readingReachMS) - (m.ToMS-m.FromMS)*10/9 - readingReachMS
	return m.ToMS >= atMS-readingReachMS && earliestClockMS <= atMS+readingReachMS
}

// clockReadings pairs each committed reading of the clocks with the shard time before it, which starts at fromMS.
func clockReadings(logs []*raft.Log, fromMS int64) (pairs []timePair) {
	shardMS := fromMS
	for _, l := range logs {
		entry, err := wallet.DecodeEntry(l.Data)
		if l.Type != raft.LogCommand || err != nil {
			continue
		}
		if entry.SinceAnchorMS > 0 { // a new leader's first stamp comes from its own clock
			shardMS = entry.StampMS
		}
		for _, op := range entry.Ops {
			if clock, ok := op.(*wallet.Clock); ok && len(clock.ReadingsMS) > 0 {
				// A shard, too, believes a step back only from more than half of the readings.
				pairs = append(pairs, timePair{shardMS, slices.Sorted(slices.Values(clock.ReadingsMS))[len(clock.ReadingsMS)/2]})
			}
		}
	}
	return pairs
}
