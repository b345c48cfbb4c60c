package wallet

import "slices"

// CasinoToken stores the player id and the token with which a seamless wallet's wins and
// cancellations are sent. They outlive sessions, because a win can be due long afterwards. The
// operation is not part of the wallet's statement, and requires version 7.
type CasinoToken struct {
	Meta
	Wallet ID
	// Game is empty if the token is valid for all games. A wallet keeps the tokens of its last
	// eight games.
	Game string
	// Sealed is encrypted under its own key, which is stored in WrappedKey. Neither is journaled.
	Sealed, WrappedKey []byte
}

// Kind implements Op.
func (*CasinoToken) Kind() Kind { return KindCasinoToken }

func (o *CasinoToken) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.string(o.Game)
	w.bytes(o.Sealed)
	w.bytes(o.WrappedKey)
}

func (o *CasinoToken) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Game, o.Sealed, o.WrappedKey = r.id(), r.string(), r.bytes(), r.bytes()
}

func (o *CasinoToken) redacted() Op {
	return &CasinoToken{Meta: o.Meta, Wallet: o.Wallet, Game: o.Game}
}

func (o *CasinoToken) apply(s *Shard) (*Result, error) {
	a, box, err := s.seamlessAccount(o.Wallet)
	if err != nil {
		return nil, err
	}
	if a.block.isClosed() {
		return nil, closedError()
	}
	if len(o.Game) > maxNameBytes || len(o.Sealed) == 0 || len(o.Sealed) > maxPersonBytes || len(o.WrappedKey) > maxSealBytes {
		return nil, refuse(CodeInvalid, "the casino's token is missing or too long")
	}
	box.tokens = slices.DeleteFunc(box.tokens, func(t storedToken) bool { return t.game == o.Game || o.Game == "" })
	box.tokens = append(box.tokens[max(len(box.tokens)+1-maxSessions, 0):], storedToken{o.Game, o.Sealed, o.WrappedKey})
	a.packedOutbox = box.pack()
	return s.walletResult(a), nil
}
