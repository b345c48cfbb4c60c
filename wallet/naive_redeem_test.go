package wallet_test

import "github.com/edgereel/edgereel/wallet"

// redeemed is a launch code that the model remembers forever.
type redeemed struct {
	op  wallet.Redeem
	seq uint64
}

// redeem presents a new launch code, or an old one with the same or another key.
func (l *life) redeem(i int, s *place) {
	p := l.n.purses[s.id]
	if len(p.redeemed) > 0 && l.r.IntN(2) == 0 {
		at := l.r.IntN(len(p.redeemed))
		old := p.redeemed[at]
		old.op.KeyDigest = l.r.Uint64N(2)
		res, sameKey := l.do(&old.op), old.op.KeyDigest == 0
		switch got := l.heard(&res); {
		case got == "repeat" && sameKey && res.Seq == old.seq:
		case got == "code_used" && (!sameKey || at < len(p.redeemed)-1):
		default:
			l.t.Fatalf("operation %d: the used code %+v returned %+v", i, old, res)
		}
		return
	}
	op := wallet.Redeem{Wallet: s.id, Game: s.seats[0].game, Code: uint64(i), ExpiresMS: l.n.ms + 60_000}
	res := l.do(&op)
	switch got := l.heard(&res); {
	case l.n.version < 6 && got == "unsupported_version", l.n.version >= 6 && p.blocked && got == "player_blocked":
	case l.n.version >= 6 && !p.blocked && got == "ok":
		p.redeemed = append(p.redeemed, redeemed{op, res.Seq})
	default:
		l.t.Fatalf("operation %d: a new code returned %+v; blocked: %t", i, res, p.blocked)
	}
}
