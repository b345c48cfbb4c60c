package wallet

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
)

// Outcome is what an entry came to: a result for every operation, in order,
// and a record for each that changed the ledger.
type Outcome struct {
	Results []Result
	Records []Record
}

// Apply applies one committed entry. An error means that this replica must
// stop before it diverges; refusals are results, never errors. Records share the
// memory of data, which nobody may change after this.
func (s *Shard) Apply(data []byte) (Outcome, error) { return s.ApplyIn(&Memory{}, data) }

// ApplyIn is Apply for a replica: the records lie in m, and there are results only
// where somebody may wait for them.
func (s *Shard) ApplyIn(m *Memory, data []byte) (Outcome, error) {
	// Up to version 2 the state keeps parts of operations.
	s.reading.alias = s.version >= versionPacked
	entry, inputs, err := s.reading.entry(data)
	if err != nil {
		return Outcome{}, err
	}
	if entry.Version > s.version {
		return Outcome{}, fmt.Errorf("entry of version %d before it was activated (active %d): %w",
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
	seal := sealer{salter: newSalter(entry.Salt), room: m.results}
	for i, op := range entry.Ops {
		slot := &m.unread
		if out.Results != nil {
			slot = &out.Results[i]
		}
		s.work, s.slot, s.fresh = nil, slot, out.Results != nil
		res, err := s.applyOp(op)
		if err != nil {
			var refusal *Refusal
			if !errors.As(err, &refusal) {
				return Outcome{}, fmt.Errorf("apply %s: %w", op.Kind(), err)
			}
			*slot = Result{Kind: op.Kind(), Effect: refusal.Effect, Code: refusal.Code, Detail: refusal.Detail}
			continue
		}
		if !res.Repeat && op.Kind() != KindRead {
			input := inputs[i]
			if k := op.Kind(); k == KindClaim || k == KindErase || k == KindBlock {
				input = journalInput(op)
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
	m.results = seal.room
	if last := len(m.records); last > first {
		out.Records = m.records[first:last:last]
	}
	return out, nil
}

// blank gives an empty result: where the outcome wants it, while Apply runs.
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

// advance moves shard time: never back, never past what the proposer's
// monotonic time since the last agreement of the voters' clocks allows. Only
// the proposer of that agreement measured such a time: a leader that comes
// back after another one would count from an agreement of its own, long past.
func (s *Shard) advance(e *Entry) {
	if s.anchorMS == 0 || e.Proposer != s.anchorBy || e.SinceAnchorMS < 0 || e.SinceAnchorMS > maxTimeMS {
		return
	}
	if mutantLocalClock {
		e.StampMS = mutantNow()
	}
	limit := s.anchorMS + e.SinceAnchorMS + clockSlackMS
	s.nowMS = max(s.nowMS, min(e.StampMS, limit, maxTimeMS))
}

// sealer is what the operations of an entry share on their way into the chain.
type sealer struct {
	salter salter
	// room is where results are encoded, content where a commitment's parts meet.
	room    []byte
	content []byte
}

// seal gives an applied operation its place in the chain.
func (s *Shard) seal(e *sealer, op Op, res *Result, position int, input []byte) Record {
	s.seq++
	res.Kind, res.Effect, res.Epoch, res.Seq, res.TimeMS = op.Kind(), Applied, s.epoch, s.seq, s.nowMS
	if s.work != nil && s.version >= versionFair && res.Kind != KindCommitSeed {
		s.work.links.add(s.seq, res)
	}
	start := len(e.room)
	w := &writer{b: e.room}
	if s.version >= versionBrief {
		res.encodeBrief(w)
	} else {
		res.encode(w)
	}
	e.room = w.b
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
	s.remember(op, res)
	return rec
}

// remember keeps the sealed result where a repeat of its key will look.
func (s *Shard) remember(op Op, res *Result) {
	switch o := op.(type) {
	case *Deposit:
		s.answerCash(o.Operator, o.TransactionID, res)
	case *Withdraw:
		s.answerCash(o.Operator, o.TransactionID, res)
	case *Reverse:
		s.answerCash(o.Operator, o.TransactionID, res)
	case *OpenSession:
		ses, _ := s.account(o.Wallet).find(res.Session)
		ses.opened = s.answerOf(res)
	case *Play:
		ses, _ := s.account(o.Wallet).find(o.Session)
		ses.keep(decidedStep{step: o.Step, request: s.stepDigest(&o.PlayRequest), answer: s.answerOf(res)})
	case *Incident:
		ses, _ := s.account(o.Wallet).find(o.Session)
		ses.keep(decidedStep{step: o.Step, request: s.stepDigest(&o.PlayRequest), answer: s.answerOf(res)})
	case *Resolve:
		ses, _ := s.account(o.Wallet).find(res.Session)
		if res.Resolved && s.version >= versionFair {
			break // it stands beside the person's word
		}
		if res.Resolved {
			ses.resolved.answer = s.answerOf(res)
		} else {
			ses.round.approval = s.answerOf(res)
		}
	case *CloseSession:
		ses, _ := s.account(o.Wallet).find(o.Session)
		ses.closing = s.answerOf(res)
	}
}

func (s *session) keep(d decidedStep) {
	s.recent = append(s.recent, d)
	if len(s.recent) > retainedResults {
		s.recent = slices.Delete(s.recent, 0, len(s.recent)-retainedResults)
	}
}

// applyOp decides one operation. A *Refusal means that nothing changed.
func (s *Shard) applyOp(op Op) (*Result, error) {
	if s.epoch == 0 && op.Kind() != KindGenesis {
		return nil, refuseRetryable(CodeNotInitialised, "the shard has no genesis yet")
	}
	if !keyed(op.Kind()) {
		if err := op.checkOrigin(); err != nil {
			return nil, err
		}
	}
	switch o := op.(type) {
	case *Genesis:
		return s.genesis(o)
	case *Clock:
		return s.clock(o)
	case *Activate:
		return s.activate(o)
	case *Operator:
		return s.operator(o)
	case *Catalogue:
		return s.catalogue(o)
	case *Claim:
		return s.claim(o)
	case *Erase:
		return s.erase(o)
	case *OpenWallet:
		return s.openWallet(o)
	case *Deposit:
		return s.deposit(o)
	case *Withdraw:
		return s.withdraw(o)
	case *Reverse:
		return s.reverse(o)
	case *OpenSession:
		return s.openSession(o)
	case *Play:
		return s.play(o)
	case *Incident:
		return s.incident(o)
	case *CloseSession:
		return s.closeSession(o)
	case *Resolve:
		return s.resolve(o)
	case *Read:
		return s.read(o)
	case *Release:
		return s.release(o)
	case *NewEpoch:
		return s.newEpoch(o)
	case *CommitSeed:
		return s.commitSeed(o)
	case *Block:
		return s.blockPlayer(o)
	}
	return nil, fmt.Errorf("operation %s: %w", op.Kind(), ErrUnsupported)
}

func (s *Shard) genesis(o *Genesis) (*Result, error) {
	if s.epoch != 0 {
		return nil, refuse(CodeAlreadyInitialised, "the shard belongs to cluster %s", s.cluster)
	}
	if !validName(o.Cluster) || o.Epoch == 0 {
		return nil, refuse(CodeInvalid, "a genesis names a cluster in 1 to %d bytes and an epoch from 1", maxNameBytes)
	}
	s.cluster, s.number, s.epoch = o.Cluster, o.Shard, o.Epoch
	s.chain = Origin(o.Cluster, o.Shard, o.Epoch)
	return &Result{}, nil
}

// clock takes the lower median, so that half the voters running ahead cannot
// move the shard's time on their own.
func (s *Shard) clock(o *Clock) (*Result, error) {
	if len(o.ReadingsMS) == 0 || len(o.ReadingsMS) > maxReadings {
		return nil, refuse(CodeInvalid, "a clock anchor needs 1 to %d readings, not %d", maxReadings, len(o.ReadingsMS))
	}
	readings := slices.Sorted(slices.Values(o.ReadingsMS))
	if readings[0] <= 0 || readings[len(readings)-1] > maxTimeMS || len(s.proposer) > maxNameBytes {
		return nil, refuse(CodeInvalid, "a clock reading is from 1 to %d ms, by a proposer of at most %d bytes", maxTimeMS, maxNameBytes)
	}
	if s.version >= versionFair {
		return s.agree(readings, o.Reason), nil
	}
	s.anchorMS, s.anchorBy = readings[(len(readings)-1)/2], s.proposer
	s.nowMS = max(s.nowMS, s.anchorMS)
	return &Result{}, nil
}

func (s *Shard) activate(o *Activate) (*Result, error) {
	if o.Version > Version {
		return nil, fmt.Errorf("activate version %d: %w", o.Version, ErrUnsupported)
	}
	if o.Version <= s.version {
		return nil, refuse(CodeInvalid, "version %d is active already", s.version)
	}
	if s.version < versionPacked && o.Version >= versionPacked {
		s.packAll()
	}
	if s.version < versionBrief && o.Version >= versionBrief {
		s.cashKeys.settle()
	}
	s.version = o.Version
	return &Result{}, nil
}

func (s *Shard) operator(o *Operator) (*Result, error) {
	if !validName(o.Operator) || len(o.Jurisdiction) > maxNameBytes || o.MinCycleMS < 0 || o.MinCycleMS > maxCycleMS {
		return nil, refuse(CodeInvalid, "an operator needs a name of 1 to %d bytes and a cycle time of 0 to %d ms", maxNameBytes, maxCycleMS)
	}
	profile := *o
	s.operators[o.Operator] = &profile
	return &Result{Jurisdiction: o.Jurisdiction}, nil
}

func (s *Shard) claim(o *Claim) (*Result, error) {
	held, err := s.claimed(o.Lookup)
	if err != nil {
		return nil, err
	}
	if held != nil {
		return &Result{
			Kind: KindClaim, Effect: Applied, Epoch: s.epoch, Seq: s.seq, TimeMS: s.nowMS, Hash: s.chain,
			Wallet: held.Wallet, Currency: held.Currency, Repeat: true,
		}, nil
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if s.operators[o.Operator] == nil {
		return nil, refuse(CodeUnknownOperator, "operator %q is not set up", o.Operator)
	}
	if o.Lookup.IsZero() || o.Wallet.IsZero() || len(o.Identity) > maxPersonBytes || len(o.WrappedKey) > maxPersonBytes {
		return nil, refuse(CodeInvalid, "a claim needs a lookup and a wallet")
	}
	if _, ok := s.currency(o.Currency); !ok {
		return nil, refuse(CodeUnknownCurrency, "currency %.16q is not in the table", o.Currency)
	}
	if err := s.mayClaim(o); err != nil {
		return nil, err
	}
	s.keepClaim(o)
	return &Result{Wallet: o.Wallet, Currency: o.Currency}, nil
}

func (s *Shard) erase(o *Erase) (*Result, error) {
	held, err := s.claimed(o.Lookup)
	if err != nil || held == nil || held.Wallet != o.Wallet {
		return nil, refuse(CodeUnknownWallet, "no person is recorded for this wallet")
	}
	s.dropClaim(o.Lookup)
	return &Result{Wallet: o.Wallet}, nil
}
