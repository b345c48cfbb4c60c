package wallet

import (
	"crypto/sha256"
	"slices"
)

// PlayRequest is the player's input to a step. Session and Step form the idempotency
// key, and a retry must repeat the other fields.
type PlayRequest struct {
	Wallet     ID
	Session    uint64
	Step       uint64
	Mode       string
	StakeMinor int64
	Action     uint32
	Choice     uint32
	// GrantID asks for a free round of that grant, since version 6.
	GrantID string
	// Person is empty if the player takes the step. Since version 5, staff can finish
	// a round on the player's behalf with the game's declared strategy, and Person
	// then names the staff member. A retry need not repeat this field.
	Person string
	// RequestID is a digest of the client's request id, or 0, since version 6. The shard only
	// journals it. The leader compares it when it reads the journal to respond to a retry.
	RequestID uint64
	// Debit is set by the leader for the first step of a seamless wallet's round. A retry does not
	// repeat it.
	Debit Debit
}

func (o *PlayRequest) encode(w *writer) {
	w.id(o.Wallet)
	w.uint(o.Session)
	w.uint(o.Step)
	w.string(o.Mode)
	w.int(o.StakeMinor)
	w.uint(uint64(o.Action))
	w.uint(uint64(o.Choice))
}

func (o *PlayRequest) decode(r *reader) {
	o.Wallet, o.Session, o.Step, o.Mode = r.id(), r.uint(), r.uint(), r.string()
	o.StakeMinor, o.Action, o.Choice = r.int(), r.uint32(), r.uint32()
}

// digest hashes the fields that a retry must repeat. It uses buf as scratch space.
func (o *PlayRequest) digest(buf []byte) Hash {
	w := writer{b: append(buf[:0], domainRequest)}
	o.encode(&w)
	if o.GrantID != "" {
		w.string(o.GrantID)
	}
	return sha256.Sum256(w.b)
}

// stepDigest returns the request's digest, truncated to the length that the active
// version stores.
func (s *Shard) stepDigest(o *PlayRequest) Hash {
	var buf []byte
	if s.applying {
		buf = s.pack.b // unused except while a wallet or a key is being packed
	}
	if s.version >= versionPacked {
		return brief(o.digest(buf))
	}
	return o.digest(buf)
}

// remember stores the result of a Play or an Incident, which both embed the request.
func (o *PlayRequest) remember(s *Shard, res *Result) {
	ses, _ := s.account(o.Wallet).find(o.Session)
	ses.keep(decidedStep{step: o.Step, request: s.stepDigest(o), saved: s.saveResult(res)})
}

func (s *session) keep(d decidedStep) {
	s.recent = append(s.recent, d)
	if len(s.recent) > retainedResults {
		s.recent = slices.Delete(s.recent, 0, len(s.recent)-retainedResults)
	}
}

// Basis identifies the state on which a step was evaluated. Apply refuses the step if
// the state has changed since.
type Basis struct {
	Epoch     uint32
	Round     uint64
	Nonce     uint64
	StateHash Hash
	Digest    Hash
	// Meter and Fuel are the budget of a new round, since version 5. They are part of
	// the basis because a Release may change them between evaluation and commit.
	Meter uint16
	Fuel  uint64
}

func (o *Basis) encode(w *writer) {
	w.uint(uint64(o.Epoch))
	w.uint(o.Round)
	w.uint(o.Nonce)
	w.hash(o.StateHash)
	w.hash(o.Digest)
}

func (o *Basis) decode(r *reader) {
	o.Epoch, o.Round, o.Nonce, o.StateHash, o.Digest = r.uint32(), r.uint(), r.uint(), r.hash(), r.hash()
}

// hasTags reports whether the request uses a field that version 6 or 7 added.
func (o *PlayRequest) hasTags() bool {
	return o.GrantID != "" || o.RequestID != 0 || o.Debit != Debit{}
}

// stepVersion returns the ledger version that a step's trailing fields need, or 0 if it has none.
func stepVersion(o *Basis, req *PlayRequest) uint8 {
	if req.Debit != (Debit{}) {
		return versionSeamless
	}
	return max(versionFairIf(o.Meter != 0 || o.Fuel != 0 || req.Person != ""), versionActorsIf(req.hasTags()))
}

// encodeLater writes the trailing fields that versions 5 to 7 added to a step. It omits them
// if they are unset, so that older steps keep their encoding. moreTags says that the caller
// appends a tagged field of its own.
func encodeLater(w *writer, o *Basis, req *PlayRequest, moreTags bool) {
	if stepVersion(o, req) != 0 || moreTags {
		w.uint(uint64(o.Meter))
		w.uint(o.Fuel)
	}
	if req.Person != "" || req.hasTags() || moreTags {
		w.string(req.Person)
	}
	if req.GrantID != "" {
		w.byte(tagFreeRounds)
		w.string(req.GrantID)
	}
	if req.RequestID != 0 {
		w.byte(tagRequestID)
		w.uint(req.RequestID)
	}
	if req.Debit != (Debit{}) {
		w.byte(tagDebit)
		w.id(ID(req.Debit.Bet))
		w.int(req.Debit.BalanceMinor)
	}
}

func decodeLater(r *reader, o *Basis, req *PlayRequest) {
	if o.Meter, o.Fuel, req.Person, req.GrantID, req.RequestID, req.Debit = 0, 0, "", "", 0, (Debit{}); !r.more() {
		return
	}
	if o.Meter, o.Fuel = r.uint16(), r.uint(); !r.more() {
		r.set(o.Meter != 0 || o.Fuel != 0)
		return
	}
	req.Person = r.string()
	if r.tagged(tagFreeRounds) {
		req.GrantID = r.string()
		r.set(req.GrantID != "")
	}
	if r.tagged(tagRequestID) {
		req.RequestID = r.uint()
		r.set(req.RequestID != 0)
	}
	if r.tagged(tagDebit) {
		req.Debit = Debit{BetID(r.id()), r.int()}
		r.set(req.Debit != Debit{})
	}
	r.set(req.Person != "" || req.hasTags() || r.more())
}
