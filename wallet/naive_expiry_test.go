package wallet_test

import (
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// drawTerm gives a profile a random term for abandoned rounds.
func (l *life) drawTerm(profile *wallet.Operator) {
	if l.n.version < 6 {
		return
	}
	l.n.revision++
	profile.Settings = &wallet.OperatorSettings{Revision: l.n.revision, AbandonedAfterMS: []int64{0, 5000, hourMS, 7 * dayMS}[l.r.IntN(4)]}
	for _, s := range l.places {
		if s.operator == profile.Operator {
			l.n.purses[s.id].termMS = profile.Settings.AbandonedAfterMS
		}
	}
}

// shardAge counts a time that lies in the future from when the shard was set back.
func (l *life) shardAge(ms int64) int64 {
	now := l.w.s.Head().TimeMS
	if ms > now {
		return now - l.setBackMS
	}
	return now - ms
}

func (l *life) pastTerm(p *purse, r *cycle) bool {
	return p.termMS != 0 && r.steppedShardMS != 0 && l.shardAge(r.steppedShardMS) >= p.termMS
}

// sweep checks which sessions of a wallet are overdue, and advances them as a leader does.
func (l *life) sweep(i int, s *place) {
	l.do(&wallet.Read{Wallet: s.id}) // advances the shard's time
	p := l.n.purses[s.id]
	found, _ := l.w.s.FindOverdue(s.id, 1)
	for _, at := range s.seats {
		r, age := at.round, l.shardAge(at.openedShardMS)
		want, due := wallet.Overdue{Session: wallet.Ref{Wallet: s.id, Number: at.session}}, at.session != 0 && age >= dayMS
		if r != nil {
			want.Round, due = r.number, l.pastTerm(p, r) || p.termMS != 0 && r.steppedShardMS == 0 && age >= 30*dayMS
		}
		switch {
		case slices.Contains(found, want) != due:
			l.t.Fatalf("operation %d: %+v are overdue; want %t for %+v with round %+v and a term of %d ms", i, found, due, at, r, p.termMS)
		case r != nil:
			l.playOut(i, s, r, due && (!r.frozen || r.stopped))
		case due:
			l.met["session swept"]++
			l.leave(i, s, at)
		}
	}
}

func (l *life) playOut(i int, s *place, r *cycle, allowed bool) {
	req, _, repeat, err := l.w.s.PreparePlayOut(wallet.Ref{Wallet: s.id, Number: r.number})
	if repeat != nil || (err == nil) != allowed {
		l.t.Fatalf("operation %d: playing out %+v returned %v, %v; want it allowed: %t", i, r, repeat, err, allowed)
	}
	if allowed {
		l.met["round swept"]++
		l.strategyStep(i, s, r, req, said{round: r.number, person: wallet.ExpiryActor, reason: "abandoned", how: wallet.PlayOn, version: l.n.version})
	}
}
