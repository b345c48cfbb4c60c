package wallet

import (
	"encoding/binary"
	"math/bits"
)

// sparse writes only non-zero fields, and builds a 32-bit mask of the fields written.
// The first field has the lowest bit. A bool is stored in the mask alone.
type sparse struct {
	w    *writer
	next uint32
	set  uint32
}

// has records whether the next field is present, and returns set.
func (s *sparse) has(set bool) bool {
	if s.next++; set {
		s.set |= 1 << (s.next - 1)
	}
	return set
}

func (s *sparse) uint(v uint64) {
	if s.has(v != 0) {
		s.w.uint(v)
	}
}

func (s *sparse) int(v int64) {
	if s.has(v != 0) {
		s.w.int(v)
	}
}

func (s *sparse) string(v string) {
	if s.has(v != "") {
		s.w.string(v)
	}
}

func (s *sparse) hash(v *Hash) {
	if s.has(*v != Hash{}) {
		s.w.b = append(s.w.b, v[:]...)
	}
}

// encodeBrief writes the kind, the effect, the mask and the non-zero fields. The
// fields have the same order as in encode, followed by those added in later versions.
func (r *Result) encodeBrief(w *writer) {
	w.b = append(w.b, resultBrief, byte(r.Kind), byte(r.Effect), 0, 0, 0, 0)
	at := len(w.b) - 4
	s := sparse{w: w}
	s.string(string(r.Code))
	s.uint(uint64(r.Epoch))
	s.uint(r.Seq)
	s.int(r.TimeMS)
	if s.has(!r.Wallet.IsZero()) {
		w.b = append(w.b, r.Wallet[:]...)
	}
	s.uint(r.WalletSeq)
	s.string(r.Currency)
	s.string(r.Jurisdiction)
	s.int(r.BalanceBeforeMinor)
	s.int(r.BalanceMinor)
	s.int(r.HeldMinor)
	s.int(r.CostMinor)
	s.int(r.WinMinor)
	s.int(r.RoundWinMinor)
	s.string(r.Game)
	s.uint(r.Session)
	s.uint(r.Round)
	s.uint(r.Step)
	s.uint(r.Nonce)
	s.has(r.RoundOpen)
	s.uint(uint64(r.NextActions))
	s.hash(&r.Digest)
	s.hash(&r.DrawsDigest)
	s.has(r.Tombstone)
	s.int(r.ShortfallMinor)
	s.string(r.Incident)
	s.hash(&r.Commitment)
	s.hash(&r.Seed)
	s.has(r.Resolved)
	s.int(r.DebtMinor)
	s.uint(r.Back)
	s.uint(r.BackFar)
	binary.BigEndian.PutUint32(w.b[at:], s.set)
	if r.Free.GrantID != "" {
		w.byte(tagFreeRounds)
		r.Free.encode(w)
	}
	if r.Reality.Valid {
		w.byte(tagRealityCheck)
		w.int(r.Reality.NetMinor)
		w.int(r.Reality.ElapsedMS)
	}
	if r.Carry != (CarryResult{}) {
		w.byte(tagCarry)
		r.Carry.encode(w)
	}
	if r.SeedSeq != 0 {
		w.byte(tagSeedSeq)
		w.uint(r.SeedSeq)
	}
	if !r.Casino.Bet.IsZero() {
		w.byte(tagSeamless)
		w.id(ID(r.Casino.Bet))
		w.int(r.Casino.BalanceMinor)
	}
	if r.Jackpot.isSet() {
		w.byte(tagJackpot)
		r.Jackpot.encode(w)
	}
	if r.PotMinor != 0 {
		w.byte(tagCapped)
		w.int(r.PotMinor)
	}
}

// sparseReader decodes the output of sparse. It rejects a field that is present but
// zero, because that would be a second encoding of the same result.
type sparseReader struct {
	r   *reader
	set uint32
}

func (s *sparseReader) has() bool {
	set := s.set&1 != 0
	s.set >>= 1
	return set
}

func (s *sparseReader) check(set bool) {
	if !set {
		s.r.fail(errNonCanonical)
	}
}

func (s *sparseReader) uint() (v uint64) {
	if s.has() {
		v = s.r.uint()
		s.check(v != 0)
	}
	return v
}

func (s *sparseReader) uint32() uint32 {
	v := s.uint()
	if bits.Len64(v) > 32 {
		s.r.fail(errNonCanonical)
	}
	return uint32(v)
}

func (s *sparseReader) int() (v int64) {
	if s.has() {
		v = s.r.int()
		s.check(v != 0)
	}
	return v
}

func (s *sparseReader) string() (v string) {
	if s.has() {
		v = s.r.string()
		s.check(v != "")
	}
	return v
}

func (s *sparseReader) hash() (v Hash) {
	if s.has() {
		v = s.r.hash()
		s.check(!v.IsZero())
	}
	return v
}

func (r *Result) decodeBrief(rd *reader) {
	r.Kind, r.Effect = Kind(rd.byte()), Effect(rd.byte())
	mask := rd.take(4)
	if mask == nil {
		return
	}
	s := &sparseReader{r: rd, set: binary.BigEndian.Uint32(mask)}
	r.Code, r.Epoch, r.Seq, r.TimeMS = Code(s.string()), s.uint32(), s.uint(), s.int()
	if s.has() {
		r.Wallet = rd.id()
		s.check(!r.Wallet.IsZero())
	}
	r.WalletSeq, r.Currency, r.Jurisdiction = s.uint(), s.string(), s.string()
	r.BalanceBeforeMinor, r.BalanceMinor, r.HeldMinor = s.int(), s.int(), s.int()
	r.CostMinor, r.WinMinor, r.RoundWinMinor, r.Game = s.int(), s.int(), s.int(), s.string()
	r.Session, r.Round, r.Step, r.Nonce = s.uint(), s.uint(), s.uint(), s.uint()
	r.RoundOpen, r.NextActions, r.Digest, r.DrawsDigest = s.has(), s.uint32(), s.hash(), s.hash()
	r.Tombstone, r.ShortfallMinor, r.Incident = s.has(), s.int(), s.string()
	r.Commitment, r.Seed, r.Resolved = s.hash(), s.hash(), s.has()
	r.DebtMinor, r.Back, r.BackFar = s.int(), s.uint(), s.uint()
	s.check(s.set == 0)
	if rd.tagged(tagFreeRounds) {
		r.Free.decode(rd)
	}
	if rd.tagged(tagRealityCheck) {
		r.Reality = RealityCheck{true, rd.int(), rd.int()}
	}
	if rd.tagged(tagCarry) {
		r.Carry.decode(rd)
	}
	if rd.tagged(tagSeedSeq) {
		r.SeedSeq = rd.uint()
		s.check(r.SeedSeq != 0)
	}
	if rd.tagged(tagSeamless) {
		r.Casino = CasinoResult{BetID(rd.id()), rd.int()}
		s.check(!r.Casino.Bet.IsZero())
	}
	if rd.tagged(tagJackpot) {
		r.Jackpot.decode(rd)
		s.check(r.Jackpot.isSet())
	}
	if rd.tagged(tagCapped) {
		r.PotMinor = rd.int()
		s.check(r.PotMinor != 0)
	}
}
