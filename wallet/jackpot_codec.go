package wallet

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// JackpotTerms is the encoding of a pool's id, tiers and cap rule. Every draw records it, so that an auditor
// needs no other record to repeat the draw.
type JackpotTerms string

// maxTermsBytes is enough for the terms of any valid pool.
const maxTermsBytes = 256

// laterRuleFlag is set in the last byte of terms that have cap rule 3 or later. No integer ends with
// such a byte, so they can be recognised without decoding them.
const laterRuleFlag = 0x80

func (t JackpotTerms) haveLaterRule() bool { return t != "" && t[len(t)-1]&laterRuleFlag != 0 }

// Terms returns what a draw records about the pool.
func (p *JackpotPool) Terms() JackpotTerms {
	return JackpotTerms(p.appendDrawTerms(make([]byte, 0, maxTermsBytes)))
}

// Pool decodes and validates the terms. The pool has only an ID and Tiers.
func (t JackpotTerms) Pool() (*JackpotPool, error) {
	r := &reader{b: []byte(t)}
	p := decodeTerms(r)
	if r.tagged(CapRuleShard) {
		p.CapRule = CapRuleShard
	} else if r.tagged(laterRuleFlag | CapRuleEqualShares) {
		p.CapRule = CapRuleEqualShares
	}
	if err := r.done(); err != nil {
		return nil, fmt.Errorf("decode a jackpot's terms: %w", err)
	}
	if err := p.checkTerms(); err != nil {
		return nil, err
	}
	return &p, nil
}

func (p *JackpotPool) appendDrawTerms(b []byte) []byte {
	switch b = p.appendTerms(b); {
	case p.CapRule > CapRuleShard:
		return append(b, laterRuleFlag|p.CapRule)
	case p.CapRule != 0:
		return append(b, p.CapRule)
	}
	return b
}

func (p *JackpotPool) appendTerms(b []byte) []byte {
	b = binary.AppendUvarint(appendString(b, p.ID), uint64(len(p.Tiers)))
	for _, t := range p.Tiers {
		b = appendTier(b, t)
	}
	return b
}

func decodeTerms(r *reader) JackpotPool {
	return JackpotPool{ID: r.string(), Tiers: decodeEach(r, decodeTier)}
}

func appendTier(b []byte, t JackpotTier) []byte {
	b = appendString(b, t.Name)
	for _, v := range [...]int64{t.RatePPM, t.SeedMinor, t.OddsMinor, t.CapMinor} {
		b = appendInt(b, v)
	}
	return b
}

func decodeTier(r *reader) JackpotTier {
	return JackpotTier{r.string(), r.int(), r.int(), r.int(), r.int()}
}

func encodePool(w *writer, p JackpotPool) {
	w.b = p.appendTerms(w.b)
	w.string(p.Name)
	w.string(p.Currency)
	encodeEach(w, p.Games, (*writer).string)
	w.bool(p.Paused)
}

func decodePool(r *reader) JackpotPool {
	p := decodeTerms(r)
	p.Name, p.Currency, p.Games, p.Paused = r.string(), r.string(), decodeEach(r, (*reader).string), r.bool()
	return p
}

func (o *OperatorSettings) hasPoolOptions() bool {
	return slices.ContainsFunc(o.Jackpots, func(p JackpotPool) bool { return p.CapRule != 0 || p.DisplayNames != nil })
}

func (o *OperatorSettings) encodePoolOptions(w *writer) {
	if !o.hasPoolOptions() {
		return
	}
	w.byte(tagPoolOptions)
	for _, p := range o.Jackpots {
		w.byte(p.CapRule)
		encodeEach(w, p.DisplayNames, (*writer).string)
	}
}

func (o *OperatorSettings) decodePoolOptions(r *reader) {
	if !r.tagged(tagPoolOptions) {
		return
	}
	for i := range o.Jackpots {
		o.Jackpots[i].CapRule, o.Jackpots[i].DisplayNames = r.byte(), decodeEach(r, (*reader).string)
	}
	r.set(o.hasPoolOptions())
}

func (d *JackpotDraw) encode(w *writer) {
	if d.isSet() {
		w.byte(tagJackpot)
		w.string(string(d.Terms))
		w.byte(d.Tier)
		w.uint(d.Roll)
	}
	if d.Capped != (CappedDraw{}) {
		w.byte(tagCapped)
		w.byte(d.Capped.Tier)
		w.int(d.Capped.DropsAtMinor)
	}
	// A verifier of ledger version 9 takes unknown terms for a forgery, but knows that it is too old
	// to judge an unknown tag.
	if d.Terms.haveLaterRule() {
		w.byte(tagLaterCapRule)
	}
}

func (d *JackpotDraw) decode(r *reader) {
	if *d = (JackpotDraw{}); r.tagged(tagJackpot) {
		d.Terms, d.Tier, d.Roll = JackpotTerms(r.string()), r.byte(), r.uint()
		if r.tagged(tagCapped) {
			d.Capped = CappedDraw{r.byte(), r.int()}
			r.set(d.Capped != CappedDraw{})
		}
		r.set(d.isSet() && r.tagged(tagLaterCapRule) == d.Terms.haveLaterRule())
	}
}

func (j *JackpotResult) encode(w *writer) {
	w.string(j.Pool)
	w.string(j.Tier)
	w.bool(j.Pending)
	w.uint(j.ClaimSeq)
	w.int(j.PrizeMinor)
}

func (j *JackpotResult) decode(r *reader) {
	*j = JackpotResult{r.string(), r.string(), r.bool(), r.uint(), r.int()}
}

func (w *writer) potID(id PotID) {
	for _, part := range [...]string{id.Operator, id.Pool, id.Currency, id.Tier} {
		w.string(part)
	}
}

func (r *reader) potID() PotID { return PotID{r.string(), r.string(), r.string(), r.string()} }

func (w *writer) claimID(id ClaimID) { w.uint(uint64(id.Epoch)); w.uint(id.Seq) }

func (r *reader) claimID() ClaimID { return ClaimID{r.uint32(), r.uint()} }

func (w *writer) reading(r PotReading) { w.int(r.OthersMinor); w.int(r.SpentMinor); w.uint(r.Wins) }

func (r *reader) potReading() PotReading { return PotReading{r.int(), r.int(), r.uint()} }

func encodeKnownPot(w *writer, p KnownPot) { w.potID(p.Pot); w.reading(p.Reading) }

func decodeKnownPot(r *reader) KnownPot { return KnownPot{r.potID(), r.potReading()} }

func (s *Shard) hasCapRuleState() bool {
	return len(s.readings) != 0 || slices.ContainsFunc(s.claims, func(c JackpotClaim) bool { return c.Capped != CappedClaim{} })
}

// encodeReadings appends the state of cap rule 2 to the head of a snapshot.
func (s *Shard) encodeReadings(w *writer) {
	if !s.hasCapRuleState() {
		return
	}
	w.byte(tagReadings)
	encodeEach(w, s.allReadings(), encodeKnownPot)
	for _, c := range s.claims {
		w.int(c.Capped.DropsAtMinor)
		w.int(c.Capped.PotMinor)
		w.int(c.Capped.ContributedMinor)
	}
}

func (s *Shard) decodeReadings(r *reader) {
	if s.version < versionCapRule || !r.tagged(tagReadings) {
		return
	}
	var last PotID
	for _, p := range decodeEach(r, decodeKnownPot) {
		r.set(last.Compare(p.Pot) < 0 && p.Reading.valid() && p.Reading != PotReading{})
		s.learnPot(p.Pot, p.Reading)
		last = p.Pot
	}
	for i := range s.claims {
		s.claims[i].Capped = CappedClaim{r.int(), r.int(), r.int()}
	}
	r.set(s.hasCapRuleState())
}

// encodePots appends the counters and claims to the head of a snapshot.
func (s *Shard) encodePots(w *writer) {
	if len(s.pots) == 0 {
		return
	}
	w.byte(tagPots)
	encodeEach(w, s.potCounters(), func(w *writer, c PotCounter) {
		w.potID(c.Pot)
		w.int(c.Contributed.Minor)
		w.int(c.Contributed.Micros)
		w.int(c.PaidMinor)
		w.int(c.PaidToMinor)
		w.uint(c.LastNumber)
	})
	encodeEach(w, s.claims, func(w *writer, c JackpotClaim) {
		w.claimID(c.ID)
		w.potID(c.Pot)
		w.b = appendTier(w.b, c.Tier)
		w.uint(c.Roll)
		w.id(c.Wallet)
		w.uint(c.Round)
		w.int(c.TimeMS)
	})
}

func (s *Shard) decodePots(r *reader) {
	if s.version < versionJackpots || !r.tagged(tagPots) {
		return
	}
	var last PotID
	for range r.items() {
		c := &PotCounter{r.potID(), PotAmount{r.int(), r.int()}, r.int(), r.int(), r.uint()}
		r.set(last.Compare(c.Pot) < 0)
		s.pots[c.Pot], last = c, c.Pot
	}
	r.set(len(s.pots) != 0)
	s.claims = decodeEach(r, func(r *reader) JackpotClaim {
		return JackpotClaim{r.claimID(), r.potID(), decodeTier(r), r.uint(), r.id(), r.uint(), r.int(), CappedClaim{}}
	})
}

// checkClaims validates the claims of a snapshot.
func (s *Shard) checkClaims() error {
	for i := range s.claims {
		if _, _, err := s.claimant(&s.claims[i]); err != nil {
			return err
		}
	}
	return nil
}
