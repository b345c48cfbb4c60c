package wallet

import (
	"encoding/binary"
	"fmt"
)

// JackpotTerms is the encoding of a pool's id and tiers. Every draw records it, so that an auditor
// needs no other record to repeat the draw.
type JackpotTerms string

// maxTermsBytes is enough for the terms of any valid pool.
const maxTermsBytes = 256

// Terms returns what a draw records about the pool.
func (p *JackpotPool) Terms() JackpotTerms {
	return JackpotTerms(p.appendTerms(make([]byte, 0, maxTermsBytes)))
}

// Pool decodes and validates the terms. The pool has only an ID and Tiers.
func (t JackpotTerms) Pool() (*JackpotPool, error) {
	r := &reader{b: []byte(t)}
	p := decodeTerms(r)
	if err := r.done(); err != nil {
		return nil, fmt.Errorf("decode a jackpot's terms: %w", err)
	}
	if err := p.checkTerms(); err != nil {
		return nil, err
	}
	return &p, nil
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

func (d *JackpotDraw) encode(w *writer) {
	if d.isSet() {
		w.byte(tagJackpot)
		w.string(string(d.Terms))
		w.byte(d.Tier)
		w.uint(d.Roll)
	}
}

func (d *JackpotDraw) decode(r *reader) {
	if *d = (JackpotDraw{}); r.tagged(tagJackpot) {
		*d = JackpotDraw{JackpotTerms(r.string()), r.byte(), r.uint()}
		r.set(d.isSet())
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
		return JackpotClaim{r.claimID(), r.potID(), decodeTier(r), r.uint(), r.id(), r.uint(), r.int()}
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
