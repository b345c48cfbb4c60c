package wallet

import "fmt"

// Encodings of a Result in the journal. resultVersion has all fields. resultBrief,
// used since ledger version 4, has only the non-zero fields.
const (
	resultVersion = 1
	resultBrief   = 2
)

// leafVersion is the version of the leaf hash format.
const leafVersion uint8 = 1

// Result is the outcome of one operation. Its encoded fields are journaled and covered
// by the hash chain. A retry with the same idempotency key returns the first result.
type Result struct {
	Kind   Kind
	Effect Effect
	Code   Code

	Epoch  uint32
	Seq    uint64
	TimeMS int64

	Wallet             ID
	WalletSeq          uint64
	Currency           string
	Jurisdiction       string
	BalanceBeforeMinor int64
	BalanceMinor       int64
	HeldMinor          int64
	// DebtMinor is the wallet's debt after the operation, since version 5.
	DebtMinor int64

	// CostMinor is the amount that this operation debited, and WinMinor is the amount
	// that it credited or held. RoundWinMinor is the round's total win so far.
	CostMinor     int64
	WinMinor      int64
	RoundWinMinor int64
	Game          string
	Session       uint64
	Round         uint64
	Step          uint64
	Nonce         uint64
	RoundOpen     bool
	NextActions   uint32
	Digest        Hash
	DrawsDigest   Hash

	Tombstone      bool
	ShortfallMinor int64
	Incident       string
	Commitment     Hash
	Seed           Hash
	Resolved       bool
	// Back is the distance in the journal to the wallet's previous record, and BackFar
	// is the distance to an earlier one; see FindBack. Each is 0 if there is no such
	// record or it predates version 5.
	Back    uint64
	BackFar uint64
	// Free is set for a free round, a grant and its cancellation, since version 6.
	Free FreeResult
	// Reality is set for a step and for a new session, since version 6.
	Reality RealityCheck
	// Carry is set for a step and for the end of a round by resolution, since version 6.
	Carry CarryResult
	// Casino is set for an operation on a seamless wallet's bet or round, since version 7.
	Casino CasinoResult
	// SeedSeq is set for a new session, since version 7. It is the sequence of the record that
	// fixed the session's seed: its CommitSeed, or else the opening itself. It is 0 if the
	// CommitSeed predates version 7.
	SeedSeq uint64
	// Jackpot is set for a hit, its PayJackpot, and the later operations of a round with a prize.
	Jackpot JackpotResult
	// PotMinor is the pot by which a Play or its PayJackpot was decided under cap rule 2, or 0.
	PotMinor int64

	// The remaining fields are not encoded. Hash is the chain hash after the
	// operation, Salt is the salt of its leaf, Detail explains a refusal, and View is
	// the response to a read.
	Hash   Hash
	Salt   Hash
	Detail string
	View   *View
	// Resume is that of the Refusal.
	Resume *Resume
	// Repeat is true if the idempotency key was already committed.
	Repeat bool
	// Recall is true if this is only a reference to the first result, which the caller
	// must read from journal record Seq. It is set only together with Repeat, since
	// version 3.
	Recall bool
}

// Refusal returns the result as an error, or nil if the operation was applied.
func (r *Result) Refusal() *Refusal {
	if r.Effect == Applied {
		return nil
	}
	return &Refusal{Effect: r.Effect, Code: r.Code, Detail: r.Detail, Resume: r.Resume}
}

func (r *Result) encode(w *writer) {
	w.byte(resultVersion)
	w.byte(byte(r.Kind))
	w.byte(byte(r.Effect))
	w.string(string(r.Code))
	w.uint(uint64(r.Epoch))
	w.uint(r.Seq)
	w.int(r.TimeMS)
	w.id(r.Wallet)
	w.uint(r.WalletSeq)
	w.string(r.Currency)
	w.string(r.Jurisdiction)
	w.int(r.BalanceBeforeMinor)
	w.int(r.BalanceMinor)
	w.int(r.HeldMinor)
	w.int(r.CostMinor)
	w.int(r.WinMinor)
	w.int(r.RoundWinMinor)
	w.string(r.Game)
	w.uint(r.Session)
	w.uint(r.Round)
	w.uint(r.Step)
	w.uint(r.Nonce)
	w.bool(r.RoundOpen)
	w.uint(uint64(r.NextActions))
	w.hash(r.Digest)
	w.hash(r.DrawsDigest)
	w.bool(r.Tombstone)
	w.int(r.ShortfallMinor)
	w.string(r.Incident)
	w.hash(r.Commitment)
	w.hash(r.Seed)
	w.bool(r.Resolved)
}

func (r *Result) decode(rd *reader) {
	v := rd.byte()
	if rd.err == nil && v == resultBrief {
		r.decodeBrief(rd)
		return
	}
	if rd.err == nil && v != resultVersion {
		rd.fail(fmt.Errorf("result of version %d: %w", v, ErrUnsupported))
		return
	}
	r.Kind, r.Effect, r.Code = Kind(rd.byte()), Effect(rd.byte()), Code(rd.string())
	r.Epoch, r.Seq, r.TimeMS = rd.uint32(), rd.uint(), rd.int()
	r.Wallet, r.WalletSeq, r.Currency, r.Jurisdiction = rd.id(), rd.uint(), rd.string(), rd.string()
	r.BalanceBeforeMinor, r.BalanceMinor, r.HeldMinor = rd.int(), rd.int(), rd.int()
	r.CostMinor, r.WinMinor, r.RoundWinMinor, r.Game = rd.int(), rd.int(), rd.int(), rd.string()
	r.Session, r.Round, r.Step, r.Nonce = rd.uint(), rd.uint(), rd.uint(), rd.uint()
	r.RoundOpen, r.NextActions, r.Digest, r.DrawsDigest = rd.bool(), rd.uint32(), rd.hash(), rd.hash()
	r.Tombstone, r.ShortfallMinor, r.Incident = rd.bool(), rd.int(), rd.string()
	r.Commitment, r.Seed, r.Resolved = rd.hash(), rd.hash(), rd.bool()
}

// DecodeResult reads a result from a journal record.
func DecodeResult(b []byte) (*Result, error) {
	rd, r := &reader{b: b}, &Result{}
	r.decode(rd)
	if err := rd.done(); err != nil {
		return nil, fmt.Errorf("decode result: %w", err)
	}
	return r, nil
}

// Record is the journal's record of one operation.
type Record struct {
	Epoch  uint32
	Seq    uint64
	Prev   Hash
	Leaf   Hash
	Salt   Hash
	Input  []byte
	Result []byte
}

// Recalled decodes the record's result as the response to a retry. Use it to resolve a
// [Result] that has Recall set.
func (r *Record) Recalled() (*Result, error) {
	res, err := DecodeResult(r.Result)
	if err != nil {
		return nil, fmt.Errorf("recall record %d: %w", r.Seq, err)
	}
	if res.Seq != r.Seq || res.Effect != Applied {
		return nil, fmt.Errorf("recall record %d: its result has sequence %d or was not applied: %w", r.Seq, res.Seq, ErrDamaged)
	}
	res.Hash, res.Salt, res.Repeat = ChainHash(r.Prev, r.Leaf), r.Salt, true
	return res, nil
}

// Verify checks the record's leaf against its content and salt.
func (r *Record) Verify() error {
	if Leaf(leafVersion, r.Epoch, r.Seq, Commitment(r.Salt, r.Input, r.Result)) != r.Leaf {
		return fmt.Errorf("record %d: content does not match its leaf", r.Seq)
	}
	return nil
}
