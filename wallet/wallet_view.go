package wallet

import (
	"fmt"
	"maps"
	"slices"
)

// View is a copy of a wallet that can be shown to its owner. It contains no server
// seed.
type View struct {
	Wallet       ID
	Operator     string
	Currency     Currency
	BalanceMinor int64
	HeldMinor    int64
	// DebtMinor is what reversals and chargebacks could not recover. Credits
	// repay it first.
	DebtMinor int64
	Seq       uint64
	Sessions  []SessionView
	Grants    []GrantView
	// NextCommitment is the commitment to the next session's seed, or zero if no seed
	// is committed.
	NextCommitment Hash
	// LastSeq is the sequence of the wallet's newest record, or 0 if that record
	// predates version 5.
	LastSeq uint64
	// Blocked is the set of blocked actions, and BlockedSeq is the sequence of the
	// last Block operation. Tokens counts how often the player's tokens have been
	// revoked.
	Blocked    Blocked
	BlockedSeq uint64
	Tokens     uint64
	// Strictest is the origin of the independent block that refuses the most, if one is in force.
	Strictest BlockOrigin
	Limits    []LimitView
	Reality   RealityCheck
	// CarryFraction is what the player owns beyond the balance, over FractionsPerMinor.
	CarryFraction int64
	// Seamless is true if the casino keeps the balance. BalanceMinor is then 0.
	Seamless bool
	// ReservedMinor is the sum of the undone debits. It can exceed the balance.
	ReservedMinor int64
}

// SessionView is an open session of a View.
type SessionView struct {
	Session    uint64
	Game       string
	ClientSeed string
	Commitment Hash
	NextStep   uint64
	Rounds     uint64
	Round      *RoundView
}

// RoundView is the open round of a SessionView.
type RoundView struct {
	Round       uint64
	Digest      Hash
	Mode        string
	StakeMinor  int64
	WinMinor    int64
	NextActions uint32
	Frozen      bool
	GrantID     string
	WinFraction int64
	// Bet is zero unless the wallet is seamless.
	Bet BetID
	// WinMinor includes Jackpot.PrizeMinor.
	Jackpot JackpotResult
}

// Head summarises a shard's identity, ledger position and size.
type Head struct {
	Cluster    string
	Shard      uint32
	Epoch      uint32
	Version    uint8
	Seq        uint64
	Hash       Hash
	TimeMS     int64
	Wallets    int
	OpenRounds int
}

// Head returns the shard's current head.
func (s *Shard) Head() Head {
	return Head{
		Cluster: s.cluster, Shard: s.number, Epoch: s.epoch, Version: s.version, Seq: s.seq, Hash: s.chain,
		TimeMS: s.nowMS, Wallets: len(s.accounts) + s.wallets.count, OpenRounds: s.openRounds,
	}
}

// Sum is the total of all accounts in one currency, in minor units. It must be zero.
type Sum struct {
	Currency string
	SumMinor int64
}

// Sums returns the total of all accounts in each currency, sorted by currency.
func (s *Shard) Sums() ([]Sum, error) {
	// Totals have 128 bits, because a partial sum may overflow 64 bits even though the
	// final sum is zero.
	totals := totals{}
	for _, a := range s.accounts {
		totals.add(a.currency.Code, a.balance)
	}
	if err := totals.addPacked(&s.wallets, s.names.list); err != nil {
		return nil, err
	}
	totals.addHouse(s.house())
	return totals.sums()
}

// totals holds a running sum for each currency.
type totals map[string]wide

func (t totals) add(currency string, amount int64) { t[currency] = t[currency].add(amount) }

func (t totals) addHouse(house map[houseAccount]int64) {
	for account, amount := range house {
		t.add(account.currency, amount)
	}
}

// addPacked adds the balances of all wallets in a tree. It accumulates them in a slice
// first, to avoid a map lookup for each wallet.
func (t totals) addPacked(wallets *tree, list []string) error {
	sums := make([]wide, len(list))
	used := make([]bool, len(list))
	err := wallets.ascend(func(id ID, b []byte) error {
		r := reader{b: b}
		r.uint()
		currency := r.uint()
		r.byte()
		balance := r.int()
		if r.err != nil || currency >= uint64(len(list)) {
			return fmt.Errorf("sum up wallet %s: %w", id, ErrDamaged)
		}
		sums[currency], used[currency] = sums[currency].add(balance), true
		return nil
	})
	for i, total := range sums {
		if used[i] {
			t[list[i]] = t[list[i]].plus(total)
		}
	}
	return err
}

func (t totals) sums() ([]Sum, error) {
	sums := make([]Sum, 0, len(t))
	for _, currency := range slices.Sorted(maps.Keys(t)) {
		total, err := t[currency].narrow()
		if err != nil {
			return nil, fmt.Errorf("sum up %s: %w", currency, err)
		}
		sums = append(sums, Sum{Currency: currency, SumMinor: total})
	}
	return sums, nil
}

// Checkpoints returns the retained checkpoints, oldest first.
func (s *Shard) Checkpoints() []Checkpoint { return slices.Clone(s.checkpoints) }

// OperatorProfile returns a copy of an operator's profile, and reports whether it
// exists.
func (s *Shard) OperatorProfile(name string) (Operator, bool) {
	p := s.operators[name]
	if p == nil {
		return Operator{}, false
	}
	return *p, true
}

// Claimed returns the wallet assigned to a player's lookup digest, and reports whether
// there is one.
func (s *Shard) Claimed(lookup Hash) (ID, bool) {
	c, err := s.claimed(lookup)
	if c == nil || err != nil {
		return ID{}, false
	}
	return c.Wallet, true
}

// View returns a copy of a wallet, and reports whether the wallet exists.
func (s *Shard) View(id ID) (View, bool) {
	a := s.account(id)
	if a == nil {
		return View{}, false
	}
	v := View{Wallet: a.id, Operator: a.operator, Currency: a.currency, BalanceMinor: a.balance, HeldMinor: a.held, DebtMinor: a.debt, Seq: a.seq}
	v.LastSeq, v.CarryFraction, v.Seamless = a.links.last, a.carryFraction, a.seamless()
	v.Grants, v.ReservedMinor = s.grantViews(a), s.reservedMinor(a)
	if b := a.block; b != nil {
		v.Blocked, v.BlockedSeq = b.at(s.ClockMS()), b.seq
		v.Strictest = b.records.strictest(s.ClockMS()).BlockOrigin
	}
	v.Limits, v.Reality, v.Tokens = s.limitViews(a), s.realityCheck(a), s.tokenGeneration(a)
	if next := s.committedNext(a); next != nil {
		v.NextCommitment = next.Commitment
	}
	for _, ses := range a.sessions {
		sv := SessionView{
			Session: ses.number, Game: ses.game, ClientSeed: ses.fixedPart().clientSeed, Commitment: ses.fixedPart().commitment,
			NextStep: ses.decided + 1, Rounds: ses.rounds,
		}
		if r := ses.round; r != nil {
			sv.Round = r.view(a)
		}
		v.Sessions = append(v.Sessions, sv)
	}
	return v, true
}

func (o *round) view(of *account) *RoundView {
	return &RoundView{
		Round: o.number, Digest: o.digest, Mode: o.mode.Name, StakeMinor: o.stakeMinor, WinMinor: o.wonMinor(), Jackpot: o.jackpot,
		NextActions: o.nextActions, Frozen: o.frozen, GrantID: o.grantID, WinFraction: o.win.fraction, Bet: betOf(of, o.number),
	}
}
