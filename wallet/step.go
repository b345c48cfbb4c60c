package wallet

import (
	"crypto/sha256"
	"slices"
)

// PlayRequest is the part of a step that the player decides; together with
// (session, step) it is what a retry must repeat.
type PlayRequest struct {
	Wallet     ID
	Session    uint64
	Step       uint64
	Mode       string
	StakeMinor int64
	Action     uint32
	Choice     uint32
	// Person had the game's declared strategy decide in the player's place, from version 5 on;
	// empty where the player did. A retry need not repeat it.
	Person string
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

// digest names the body of a step's request: what a retry must repeat.
// room is where the body is written.
func (o *PlayRequest) digest(room []byte) Hash {
	w := writer{b: append(room[:0], domainRequest)}
	o.encode(&w)
	return sha256.Sum256(w.b)
}

// stepDigest is as much of it as the shard's version keeps.
func (s *Shard) stepDigest(o *PlayRequest) Hash {
	var room []byte
	if s.applying {
		room = s.pack.b // free but while a wallet or a key is packed
	}
	if s.version >= versionPacked {
		return brief(o.digest(room))
	}
	return o.digest(room)
}

// remember stores the result of a Play or an Incident, which both embed the request.
func (o *PlayRequest) remember(s *Shard, res *Result) {
	ses, _ := s.account(o.Wallet).find(o.Session)
	ses.keep(decidedStep{step: o.Step, request: s.stepDigest(o), answer: s.answerOf(res)})
}

func (s *session) keep(d decidedStep) {
	s.recent = append(s.recent, d)
	if len(s.recent) > retainedResults {
		s.recent = slices.Delete(s.recent, 0, len(s.recent)-retainedResults)
	}
}

// Basis is the state a step was evaluated on; Apply refuses any other.
type Basis struct {
	Epoch     uint32
	Round     uint64
	Nonce     uint64
	StateHash Hash
	Digest    Hash
	// Meter and Fuel are what a new round is held to, from version 5 on: a Release may
	// change them between a step's evaluation and its commit.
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

// encodeLater and decodeLater end a step. What came after version 4 stands there only
// where it is set, so that all else is written as it was.
func encodeLater(w *writer, o *Basis, person string) {
	if o.Meter != 0 || o.Fuel != 0 || person != "" {
		w.uint(uint64(o.Meter))
		w.uint(o.Fuel)
	}
	if person != "" {
		w.string(person)
	}
}

func decodeLater(r *reader, o *Basis, person *string) {
	if o.Meter, o.Fuel, *person = 0, 0, ""; !r.more() {
		return
	}
	o.Meter, o.Fuel = r.uint16(), r.uint()
	if r.more() {
		*person = r.string()
		r.set(*person != "")
		return
	}
	r.set(o.Meter != 0 || o.Fuel != 0)
}
