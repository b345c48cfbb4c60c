package wallet

import (
	"cmp"
	"slices"
)

// CodeUsed means that a launch code has been redeemed with another idempotency key.
const CodeUsed Code = "code_used"

const (
	// RedeemRetryMS is how long after a launch code's expiry its redemption can be retried.
	RedeemRetryMS = 5 * 60_000
	// maxRedemptions is the number of redeemed codes that a wallet remembers.
	maxRedemptions = 16
)

// Redeem uses up a launch code. The gateway verifies the code and its expiry. Redeem moves no
// money and is not part of the wallet's statement. It requires version 6.
type Redeem struct {
	Meta
	Wallet ID
	Game   string
	// Code is the launch code's random number, and KeyDigest is a truncated digest of the
	// idempotency key. Neither is enough to obtain a token.
	Code, KeyDigest uint64
	ExpiresMS       int64
}

// Kind implements Op.
func (*Redeem) Kind() Kind { return KindRedeem }

func (o *Redeem) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.string(o.Game)
	w.uint(o.Code)
	w.uint(o.KeyDigest)
	w.int(o.ExpiresMS)
}

func (o *Redeem) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Game, o.Code, o.KeyDigest, o.ExpiresMS = r.id(), r.string(), r.uint(), r.uint(), r.int()
}

func (o *Redeem) apply(s *Shard) (*Result, error) {
	if repeat, err := s.PrepareRedeem(o); repeat != nil || err != nil {
		return repeat, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	a := s.account(o.Wallet)
	used := s.redemptionsOf(a)
	used.add(redemption{o.Code, o.KeyDigest, o.ExpiresMS, s.seq + 1}, s.ClockMS())
	a.packedRedemptions = used.pack()
	res := s.walletResult(a)
	res.Game = o.Game
	return res, nil
}

// PrepareRedeem returns the stored result if o is a retry, a refusal if it cannot be applied,
// and otherwise neither.
func (s *Shard) PrepareRedeem(o *Redeem) (*Result, error) {
	a := s.account(o.Wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	}
	used := s.redemptionsOf(a)
	switch i := slices.IndexFunc(used.recent, func(r redemption) bool { return r.code == o.Code }); {
	case i >= 0 && used.recent[i].keyDigest == o.KeyDigest:
		return s.repeatResult(savedResult{seq: used.recent[i].seq}), nil
	case i >= 0:
		return nil, refuse(CodeUsed, "the launch code has already been used")
	case o.ExpiresMS <= used.forgottenMS:
		return nil, refuse(CodeUsed, "the launch code has been superseded by newer ones")
	}
	_, err := s.LaunchModule(o.Wallet, o.Game)
	return nil, err
}

// LatestCodeMS returns the highest [Redeem.ExpiresMS] that could supersede a wallet's next launch
// code. It exceeds that code's own expiry only if the clocks were set back.
func (s *Shard) LatestCodeMS(wallet ID) int64 {
	a := s.account(wallet)
	if a == nil {
		return 0
	}
	used := s.redemptionsOf(a)
	latestMS := used.forgottenMS
	for _, r := range used.recent {
		if r.expiresMS < s.nowMS+clockJumpMS { // see redemptionsOf
			latestMS = max(latestMS, r.expiresMS)
		}
	}
	return latestMS
}

// LaunchModule returns the digest of the module that plays a wallet's next step in a game,
// or a refusal if the wallet may not play it. A player can return to an open round even if
// the game takes no new ones.
func (s *Shard) LaunchModule(wallet ID, game string) (Hash, error) {
	a, g := s.account(wallet), s.games[game]
	switch {
	case a == nil:
		return Hash{}, refuse(CodeUnknownWallet, "no wallet %s", wallet)
	case g == nil:
		return Hash{}, refuse(CodeUnknownGame, "no game %.64q", game)
	}
	if err := a.blocked(BlockedPlay, s.ClockMS()); err != nil {
		return Hash{}, err
	}
	for _, ses := range a.sessions {
		if ses.game == game && !ses.dead && ses.round != nil {
			return ses.round.digest, nil
		}
	}
	if err := s.operators[a.operator].CheckOffered(game, a.currency.Code); err != nil {
		return Hash{}, err
	}
	build := s.buildFor(a, g)
	if build == nil {
		return Hash{}, s.disabledError(a, g)
	}
	return build.Digest, nil
}

// redemptions holds a wallet's recently redeemed launch codes, in order of expiry.
type redemptions struct {
	recent []redemption
	// forgottenMS is the latest expiry of a code that has left the list. Every unlisted code
	// that expires no later is refused, so forgetting a code does not make it valid again.
	forgottenMS int64
}

type redemption struct {
	code, keyDigest uint64
	expiresMS       int64
	seq             uint64
}

func (s *Shard) redemptionsOf(a *account) redemptions {
	used, _ := unpackRedemptions(a.packedRedemptions) // validated by Restore, or packed by this process
	if s.setBackMS != 0 && used.forgottenMS > s.nowMS+clockJumpMS {
		used.forgottenMS = s.setBackMS // otherwise a corrected clock would lock the player out
	}
	return used
}

func (u *redemptions) add(added redemption, nowMS int64) {
	for len(u.recent) >= maxRedemptions || len(u.recent) > 0 && u.recent[0].expiresMS < nowMS-RedeemRetryMS {
		u.forgottenMS, u.recent = max(u.forgottenMS, u.recent[0].expiresMS), u.recent[1:]
	}
	u.recent = append(u.recent, added)
	slices.SortStableFunc(u.recent, func(a, b redemption) int { return cmp.Compare(a.expiresMS, b.expiresMS) })
}

func (u *redemptions) pack() []byte {
	w := &writer{}
	w.int(u.forgottenMS)
	encodeEach(w, u.recent, func(w *writer, r redemption) {
		w.uint(r.code)
		w.uint(r.keyDigest)
		w.int(r.expiresMS)
		w.uint(r.seq)
	})
	return w.b
}

func unpackRedemptions(packed []byte) (used redemptions, err error) {
	if len(packed) == 0 {
		return used, nil
	}
	r := &reader{b: packed}
	used.forgottenMS = r.int()
	used.recent = decodeEach(r, func(r *reader) redemption { return redemption{r.uint(), r.uint(), r.int(), r.uint()} })
	return used, r.done()
}
