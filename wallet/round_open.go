package wallet

import (
	"cmp"
	"fmt"
	"slices"
)

// OpenRound describes an unfinished round and the money held for it.
type OpenRound struct {
	Wallet    ID
	Currency  Currency
	Session   uint64
	Game      string
	HeldMinor int64
	// OpenedMS is when the round's session was opened. The round began at most a day
	// later.
	OpenedMS int64
	// Abandoned is true if staff may end the round even though it is not frozen.
	// Approver is the first approver of a pending resolution, if there is one.
	Abandoned bool
	Approver  string
	RoundView
}

// indexRounds records whether a wallet has an open round.
func (s *Shard) indexRounds(a *account) {
	inRound, frozen := false, 0
	for _, ses := range a.sessions {
		inRound = inRound || ses.round != nil
		if ses.round != nil && ses.round.frozen {
			frozen++
		}
	}
	if s.indexFrozen(a, frozen); inRound {
		s.inRound.put(a.id, []byte{1})
	} else {
		s.inRound.drop(a.id)
	}
}

// OpenRounds lists an operator's open rounds in sessions that are at least minAgeMS
// old. It returns up to limit rounds, oldest first, and the total number that match.
// It reads only the wallets that have an open round.
func (f *Frozen) OpenRounds(operator string, minAgeMS int64, limit int) (oldest []OpenRound, total int, err error) {
	switch {
	case f.released:
		return nil, 0, fmt.Errorf("list open rounds: %w", ErrReleased)
	case f.whole:
		return nil, 0, refuseRetryable(CodeUnsupportedVersion, "listing open rounds needs ledger version %d, but version %d is active", versionPacked, f.head.Version)
	}
	err = f.inRound.ascend(func(id ID, _ []byte) error {
		a := account{id: id}
		if err := a.unpack(f.wallets.get(id), f.names); err != nil {
			return fmt.Errorf("list the open rounds of wallet %s: %w: %w", id, err, ErrDamaged)
		}
		if a.operator != operator {
			return nil
		}
		for _, ses := range a.sessions {
			if ses.round == nil || age(ses.openedMS, f.head.TimeMS, f.setBackMS) < minAgeMS {
				continue
			}
			total++
			oldest = keepOldest(oldest, f.openRound(&a, ses), limit)
		}
		return nil
	})
	return oldest, total, err
}

func (f *Frozen) openRound(a *account, ses *session) OpenRound {
	r, old := ses.round, age(ses.openedMS, f.head.TimeMS, f.setBackMS) >= abandonedMS || a.blocked(BlockedPlay, f.clockMS) != nil
	old = old || ses.pastTerm(f.operators[a.operator], f.head.TimeMS, f.setBackMS)
	return OpenRound{
		Wallet: a.id, Currency: a.currency, Session: ses.number, Game: ses.game, HeldMinor: r.costMinor + r.wonMinor(), OpenedMS: ses.openedMS,
		Abandoned: f.head.Version >= versionFair && old && !r.frozen, Approver: r.firstApprover(f.byTokenSeq), RoundView: *r.view(a),
	}
}

// keepOldest inserts r into the sorted list and truncates the list to limit.
func keepOldest(oldest []OpenRound, r OpenRound, limit int) []OpenRound {
	at, _ := slices.BinarySearchFunc(oldest, r, func(a, b OpenRound) int {
		return cmp.Or(cmp.Compare(a.OpenedMS, b.OpenedMS), a.Wallet.compare(&b.Wallet), cmp.Compare(a.Round, b.Round))
	})
	if at >= limit {
		return oldest
	}
	return slices.Insert(oldest, at, r)[:min(len(oldest)+1, limit)]
}
