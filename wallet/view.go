package wallet

import (
	"fmt"
	"maps"
	"slices"
)

// View is a copy of a wallet for its owner; it holds no seed.
type View struct {
	Wallet       ID
	Operator     string
	Currency     Currency
	BalanceMinor int64
	HeldMinor    int64
	// DebtMinor is what reversals could not take back: what comes in pays it first.
	DebtMinor int64
	Seq       uint64
	Sessions  []SessionView
	// NextCommitment is that of the seed which the next session takes; zero where
	// none is drawn.
	NextCommitment Hash
	// LastSeq is the sequence of the wallet's newest record, 0 where it is older than version 5.
	LastSeq uint64
	// Blocked is what is kept from the player, BlockedSeq the sequence of the last order
	// about that. Tokens counts the orders that ended his tokens.
	Blocked    Blocked
	BlockedSeq uint64
	Tokens     uint64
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
}

// Head is where a shard stands.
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

// Head tells where the shard stands.
func (s *Shard) Head() Head {
	return Head{
		Cluster: s.cluster, Shard: s.number, Epoch: s.epoch, Version: s.version, Seq: s.seq, Hash: s.chain,
		TimeMS: s.nowMS, Wallets: len(s.accounts) + s.wallets.count, OpenRounds: s.openRounds,
	}
}

// Sum adds up all accounts of one currency in minor units; it must be zero.
type Sum struct {
	Currency string
	SumMinor int64
}

// Sums adds up all accounts per currency, in order of currency.
func (s *Shard) Sums() ([]Sum, error) {
	// Totals have 128 bits: one side alone may leave 64, depending on the order
	// of a map, while both sides together are zero.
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

// totals are the accounts of each currency added up.
type totals map[string]wide

func (t totals) add(currency string, amount int64) { t[currency] = t[currency].add(amount) }

func (t totals) addHouse(house map[houseAccount]int64) {
	for account, amount := range house {
		t.add(account.currency, amount)
	}
}

// addPacked adds up the wallets of a tree, currency by currency: a map is asked
// once for many of them.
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

// Checkpoints gives the retained checkpoint hashes in order of sequence.
func (s *Shard) Checkpoints() []Checkpoint { return slices.Clone(s.checkpoints) }

// OperatorProfile gives a copy of an operator's profile.
func (s *Shard) OperatorProfile(name string) (Operator, bool) {
	p := s.operators[name]
	if p == nil {
		return Operator{}, false
	}
	return *p, true
}

// Claimed gives the wallet a person was given, by the keyed lookup digest.
func (s *Shard) Claimed(lookup Hash) (ID, bool) {
	c, err := s.claimed(lookup)
	if c == nil || err != nil {
		return ID{}, false
	}
	return c.Wallet, true
}

// View copies one wallet for its owner; false where it does not exist.
func (s *Shard) View(id ID) (View, bool) {
	a := s.account(id)
	if a == nil {
		return View{}, false
	}
	v := View{Wallet: a.id, Operator: a.operator, Currency: a.currency, BalanceMinor: a.balance, HeldMinor: a.held, DebtMinor: a.debt, Seq: a.seq}
	v.LastSeq = a.links.last
	if b := a.block; b != nil {
		v.Blocked, v.BlockedSeq, v.Tokens = b.now, b.seq, b.tokens
	}
	if next := s.committedNext(a); next != nil {
		v.NextCommitment = next.Commitment
	}
	for _, ses := range a.sessions {
		sv := SessionView{
			Session: ses.number, Game: ses.game, ClientSeed: ses.fix().clientSeed, Commitment: ses.fix().commitment,
			NextStep: ses.decided + 1, Rounds: ses.rounds,
		}
		if r := ses.round; r != nil {
			sv.Round = r.view()
		}
		v.Sessions = append(v.Sessions, sv)
	}
	return v, true
}

func (o *round) view() *RoundView {
	return &RoundView{
		Round: o.number, Digest: o.digest, Mode: o.mode.Name, StakeMinor: o.stakeMinor, WinMinor: o.winMinor,
		NextActions: o.nextActions, Frozen: o.frozen,
	}
}
