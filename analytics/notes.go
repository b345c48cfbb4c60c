package analytics

import (
	"cmp"
	"context"
)

// The functions in this file record in the status and in the log that a sink repeats or omits events.

func (s *Service) noteStart(ctx context.Context, key progressKey, seq uint64) {
	var before SinkStatus
	var skips bool
	s.update(key, func(p *progress) {
		before, p.StartSeq = p.SinkStatus, seq
		if skips = seq != before.StartSeq && p.HeadSeq != 0 && seq > p.Seq; skips {
			p.SkippedSeqs += seq - p.Seq
		}
	})
	if skips {
		s.log.WarnContext(ctx, "a refilled sink skips events that it would not keep", "sink", key.sink, "shard", key.shard, "from_seq", before.Seq+1, "to_seq", seq)
	} else if seq != before.StartSeq && seq != 0 {
		s.log.InfoContext(ctx, "a sink omits the events before its starting point", "sink", key.sink, "shard", key.shard, "after_seq", seq)
	}
}

func (s *Service) noteCursor(ctx context.Context, key progressKey, seq uint64) {
	var before uint64
	var lost bool
	s.update(key, func(p *progress) {
		before = p.Seq
		lost = p.resume(seq)
	})
	if lost {
		s.log.WarnContext(ctx, "a sink has lost its progress, so events are written again", "sink", key.sink, "shard", key.shard, "from_seq", seq+1, "to_seq", before)
	}
}

func (s *Service) noteCondition(ctx context.Context, sink Sink, key progressKey) {
	reporting, ok := sink.(Reporting)
	if !ok {
		return
	}
	now := reporting.Condition(key.shard)
	var before Condition
	s.update(key, func(p *progress) {
		before, p.condition = *cmp.Or(p.condition, &Condition{Replays: now.Replays}), &now
		if now.Replays > before.Replays {
			p.writtenSeq, p.storedSeq = 0, 0 // the cursor may move back without a loss
		}
	})
	if now.Replays > before.Replays {
		s.log.WarnContext(ctx, "a replay has moved a sink's cursor", "sink", key.sink, "shard", key.shard, "skipped_seqs", now.SkippedSeqs-before.SkippedSeqs)
	}
	if now.DeadLetters > before.DeadLetters {
		s.log.WarnContext(ctx, "a sink has set events aside as dead letters", "sink", key.sink, "shard", key.shard, "dead_letters", now.DeadLetters)
	}
	if now.Failure != "" && before.Failure == "" {
		s.log.WarnContext(ctx, "a sink is failing", "sink", key.sink, "shard", key.shard, "error", now.Failure)
	}
}
