package wallet

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
)

// Outcome is the output of applying an entry. It has a result for every operation, in
// order, and a record for each operation that changed the ledger.
type Outcome struct {
	Results []Result
	Records []Record
}

// Apply applies one committed entry. An error means that this replica must stop before
// it diverges. Refusals are returned as results, never as errors. The returned records
// alias data, so the caller must not modify data afterwards.
func (s *Shard) Apply(data []byte) (Outcome, error) { return s.ApplyIn(&Memory{}, data) }

// ApplyIn is like Apply, but stores the journal records in m. If m.Node is set,
// ApplyIn omits the results of entries that were proposed by other nodes.
func (s *Shard) ApplyIn(m *Memory, data []byte) (Outcome, error) {
	// Up to ledger version 2, the shard retains parts of decoded operations, so they
	// must be copied out of the entry's bytes.
	s.reading.alias = s.version >= versionPacked
	entry, inputs, err := s.reading.entry(data)
	if err != nil {
		return Outcome{}, err
	}
	if entry.Version > s.version {
		return Outcome{}, fmt.Errorf("entry has ledger version %d, but version %d is active: %w",
			entry.Version, s.version, ErrUnsupported)
	}
	s.proposer, s.sinceMS = entry.Proposer, entry.SinceAnchorMS
	s.applying = true
	defer func() { s.applying, s.work, s.slot = false, nil, nil }()
	s.advance(entry)
	var out Outcome
	first := m.prepare(len(entry.Ops))
	if m.awaited(entry) {
		out.Results = make([]Result, len(entry.Ops))
	}
	seal := sealer{salter: newSalter(entry.Salt), buf: m.results}
	for i, op := range entry.Ops {
		slot := &m.unread
		if out.Results != nil {
			slot = &out.Results[i]
		}
		s.work, s.slot, s.fresh = nil, slot, out.Results != nil
		res, err := s.applyOp(op)
		if checked, ok := op.(*CheckedOp); ok {
			op, inputs[i] = checked.Op, EncodeOp(checked.Op)
		}
		if err != nil {
			var refusal *Refusal
			if !errors.As(err, &refusal) {
				return Outcome{}, fmt.Errorf("apply %s: %w", op.Kind(), err)
			}
			*slot = Result{Kind: op.Kind(), Effect: refusal.Effect, Code: refusal.Code, Detail: refusal.Detail, Resume: refusal.Resume}
			continue
		}
		if !res.Repeat && op.Kind() != KindRead {
			input := inputs[i]
			if p, ok := op.(personalOp); ok {
				input = EncodeOp(p.redacted())
			}
			m.records = append(m.records, s.seal(&seal, op, res, i, input))
			s.save()
			s.expireKeys()
		}
		if res.Recall {
			res.Kind = op.Kind()
		}
		if res != slot {
			*slot = *res
		}
	}
	m.results = seal.buf
	if last := len(m.records); last > first {
		out.Records = m.records[first:last:last]
	}
	return out, nil
}

// blank returns an empty result. During Apply it returns the current operation's slot
// in the outcome, which saves an allocation.
func (s *Shard) blank() *Result {
	switch {
	case s.slot == nil:
		return &Result{}
	case !s.fresh:
		*s.slot = Result{}
	}
	s.fresh = false
	return s.slot
}

// advance moves the shard's clock forward to the entry's timestamp. To limit the
// effect of a wrong wall clock, the timestamp is capped at
//
//	s.anchorMS + e.SinceAnchorMS + clockSlackMS
//
// anchorMS is the time set by the last Clock operation. SinceAnchorMS is the monotonic
// time that the proposer has measured since then. Entries from a node that did not
// propose that Clock operation leave the clock unchanged, because their SinceAnchorMS
// counts from a different starting point. While shard time is slewed, only SinceAnchorMS
// counts, because the timestamp is then ahead of the clocks too.
func (s *Shard) advance(e *Entry) {
	if s.anchorMS == 0 || e.Proposer != s.anchorBy || e.SinceAnchorMS < 0 || e.SinceAnchorMS > maxTimeMS {
		return
	}
	if mutantLocalClock {
		e.StampMS = mutantNow()
	}
	clockMS := s.anchorMS + e.SinceAnchorMS
	if s.anchorMS >= s.steps.slewUntilMS {
		clockMS = min(e.StampMS, clockMS+clockSlackMS)
	}
	s.advanceTo(clockMS)
}

// sealer holds the salt generator and the buffers that seal uses to build the journal
// records of one entry.
type sealer struct {
	salter salter
	// buf receives the encoded results. content is scratch space for the input of the
	// commitment hash.
	buf     []byte
	content []byte
}

// seal appends an applied operation to the hash chain and returns its journal record.
func (s *Shard) seal(e *sealer, op Op, res *Result, position int, input []byte) Record {
	s.seq++
	res.Kind, res.Effect, res.Epoch, res.Seq, res.TimeMS = op.Kind(), Applied, s.epoch, s.seq, s.nowMS
	if s.work != nil && s.version >= versionFair && res.Kind.inStatement() {
		s.work.links.add(s.seq, res)
	}
	start := len(e.buf)
	w := &writer{b: e.buf}
	if s.version >= versionBrief {
		res.encodeBrief(w)
	} else {
		res.encode(w)
	}
	e.buf = w.b
	salt := e.salter.leaf(position)
	rec := Record{Epoch: s.epoch, Seq: s.seq, Prev: s.chain, Salt: salt, Input: input, Result: w.b[start:len(w.b):len(w.b)]}
	e.content = appendCommitted(e.content[:0], salt, rec.Input, rec.Result)
	rec.Leaf = Leaf(leafVersion, s.epoch, s.seq, sha256.Sum256(e.content))
	s.chain = ChainHash(s.chain, rec.Leaf)
	res.Hash, res.Salt = s.chain, salt
	if s.seq%CheckpointEvery == 0 {
		s.checkpoints = append(s.checkpoints, Checkpoint{Seq: s.seq, Hash: s.chain})
		if len(s.checkpoints) > keptCheckpoints {
			s.checkpoints = slices.Delete(s.checkpoints, 0, len(s.checkpoints)-keptCheckpoints)
		}
	}
	if r, ok := op.(rememberedOp); ok {
		r.remember(s, res)
	}
	return rec
}

// applyOp executes one operation. If it returns a *Refusal, nothing has changed.
func (s *Shard) applyOp(op Op) (*Result, error) {
	if s.epoch == 0 && op.Kind() != KindGenesis {
		return nil, refuseRetryable(CodeNotInitialised, "the shard is not initialised yet")
	}
	kind := &kinds[op.Kind()]
	if !kind.keyed {
		if err := op.checkOrigin(); err != nil {
			return nil, err
		}
	}
	// NewEpoch is exempt from this check, because it upgrades the shard to the ledger
	// version that it needs.
	if s.version < kind.since && op.Kind() != KindNewEpoch {
		return nil, refuseRetryable(CodeUnsupportedVersion, "operation %s needs ledger version %d, but version %d is active", kind.name, kind.since, s.version)
	}
	if !s.Covers(s.keyCheck) && s.NeedsCheck(op) {
		return nil, refuseRetryable(CodeStaleEvaluation, "the operation's keys were not looked up in all key files")
	}
	return op.apply(s)
}
