package check

import (
	"encoding/gob"

	"github.com/edgereel/edgereel/wallet"
)

// The saved types are part of the checkpoint files of package verify, so their field
// names must not change.
type (
	savedChain struct {
		Next                uint64
		Epoch               uint32
		Hash                wallet.Hash
		Known, OperatorWide bool
		Prices              []savedPrice
		Approvals           approvals
		Bets                bets
	}
	savedPrice struct {
		Game, Mode string
		Digest     wallet.Hash
		CostX100   uint32
	}
	savedLedger struct {
		Partial bool
		Wallets int // the number of savedWallet values that follow
	}
	savedWallet struct {
		ID                         string
		Shard                      uint32
		Seq, LastRound             uint64
		BalanceMinor, DebtMinor    int64
		RoundsKnown, RoundsPartial bool
		OpenRounds                 map[uint64]wallet.Hash
		Grants                     grants
		Carry                      carry
		Claims                     claims
	}
)

// Save encodes the state that is needed to continue reading.
func (c *ChainReader) Save(to *gob.Encoder) error {
	saved := savedChain{Next: c.next, Epoch: c.epoch, Hash: c.hash, Known: c.known, OperatorWide: c.operatorWide, Approvals: c.approvals, Bets: c.bets}
	for p, costX100 := range c.prices {
		saved.Prices = append(saved.Prices, savedPrice{p.game, p.mode, p.digest, costX100})
	}
	return to.Encode(saved)
}

// Load makes a new ChainReader continue where Save was called.
func (c *ChainReader) Load(from *gob.Decoder) error {
	saved := savedChain{Approvals: c.approvals, Bets: c.bets}
	if err := from.Decode(&saved); err != nil {
		return err
	}
	c.next, c.epoch, c.hash, c.known, c.operatorWide = saved.Next, saved.Epoch, saved.Hash, saved.Known, saved.OperatorWide
	c.approvals, c.bets = saved.Approvals, saved.Bets
	for _, p := range saved.Prices {
		c.prices[price{p.Game, p.Digest, p.Mode}] = p.CostX100
	}
	return nil
}

// Save encodes the state of each wallet, but neither operations nor problems.
func (l *Ledger) Save(to *gob.Encoder) error {
	if err := to.Encode(savedLedger{l.partial, len(l.last)}); err != nil {
		return err
	}
	for id, w := range l.last {
		err := to.Encode(savedWallet{
			ID: id, Shard: w.shard, Seq: w.seq, BalanceMinor: w.balance, DebtMinor: w.debt, Grants: w.grants, Carry: w.carry, Claims: w.claims,
			LastRound: w.rounds.last, RoundsKnown: w.rounds.known, RoundsPartial: w.rounds.partial, OpenRounds: w.rounds.open,
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Load makes a new Ledger continue where Save was called.
func (l *Ledger) Load(from *gob.Decoder) error {
	var saved savedLedger
	if err := from.Decode(&saved); err != nil {
		return err
	}
	l.partial = saved.Partial
	for range saved.Wallets {
		var w savedWallet
		if err := from.Decode(&w); err != nil {
			return err
		}
		l.last[w.ID] = &walletState{
			shard: w.Shard, seq: w.Seq, balance: w.BalanceMinor, debt: w.DebtMinor, grants: w.Grants, carry: w.Carry, claims: w.Claims,
			rounds: rounds{last: w.LastRound, known: w.RoundsKnown, partial: w.RoundsPartial, open: w.OpenRounds},
		}
	}
	return nil
}
