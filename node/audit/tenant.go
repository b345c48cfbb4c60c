package audit

import (
	"context"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// scope is the part of a replica that a caller may audit. The zero scope includes all of it.
type scope struct {
	operator   string
	state      State
	hidesDraws func(module wallet.Hash) bool
}

func (s *Service) scopeOf(ctx context.Context, r Replica) scope {
	if s.Operator == nil {
		return scope{}
	}
	return scope{s.Operator(ctx), r.State, s.HidesDraws}
}

func (s scope) limited() bool { return s.operator != "" }

func (s scope) hasWallet(id wallet.ID) (has bool) {
	if !s.limited() {
		return true
	}
	s.state.View(func(sh *wallet.Shard) {
		v, _ := sh.View(id)
		has = v.Operator == s.operator
	})
	return has
}

// entry converts a journal record. Of a record outside the scope it keeps only the hashes,
// which are salted, so that the caller can still verify the chain.
func (s scope) entry(rec *journal.Record) *edgereelv1.JournalEntry {
	e := &edgereelv1.JournalEntry{Epoch: rec.Epoch, ShardSeq: rec.Seq, PrevHash: rec.Prev[:], Leaf: rec.Leaf[:]}
	if !s.limited() || s.hasRecord(rec) {
		e.Salt, e.Input, e.Result = rec.Salt[:], rec.Input, rec.Result
	}
	return e
}

// hasRecord reports whether a record is known to concern no other operator, and is no secret.
func (s scope) hasRecord(rec *journal.Record) bool {
	op, err := wallet.DecodeOp(rec.Input)
	if err != nil || s.withholds(rec.Seq, op) {
		return false
	}
	foreign := func(l wallet.StakeLimit) bool { return l.Operator != "" && l.Operator != s.operator }
	switch o := op.(type) {
	case *wallet.Genesis, *wallet.Clock, *wallet.Activate, *wallet.NewEpoch, *wallet.RequireTokens, *wallet.DeclareEpoch, *wallet.Quarantine:
		return true
	case *wallet.Catalogue:
		return !slices.ContainsFunc(o.StakeLimits, foreign)
	case *wallet.Release:
		return !slices.ContainsFunc(o.StakeLimits, foreign)
	case *wallet.Operator:
		return o.Operator == s.operator
	case *wallet.Claim:
		return o.Operator == s.operator
	case *wallet.UndonePayment:
		return o.Payment.Operator == s.operator
	case *wallet.CommitSeed:
		return s.hasWallet(o.Wallet)
	}
	res, err := wallet.DecodeResult(rec.Result)
	return err == nil && s.hasWallet(res.Wallet)
}
