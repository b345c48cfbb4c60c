package restore

import (
	"errors"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// decisions carries over a shard's undone operations that protect a player or the operator's
// money, so that nobody has to repeat them, and a repetition changes nothing (PROTOCOL 63).
type decisions struct {
	run   *run
	shard *shard
	// grants holds the undone grants, and approvals the first approvals of undone settlements.
	grants    map[grantKey]wallet.Op
	approvals map[wallet.ItemID]wallet.Op
}

type grantKey struct {
	wallet wallet.ID
	grant  string
}

func (r *run) newDecisions(s *shard) *decisions {
	s.undoneBlocks = map[wallet.ID]wallet.BlockRequests{}
	return &decisions{run: r, shard: s, grants: map[grantKey]wallet.Op{}, approvals: map[wallet.ItemID]wallet.Op{}}
}

func isDecision(op wallet.Op) bool {
	return slices.Contains([]wallet.Kind{wallet.KindSetLimits, wallet.KindGrantFreeRounds, wallet.KindCancelFreeRounds, wallet.KindSettleItem}, op.Kind())
}

func (d *decisions) add(op wallet.Op, res *wallet.Result) error {
	switch o := op.(type) {
	case *wallet.SetLimits:
		if o.Restored == nil { // carryLimits sets the values
			o.Meta, o.Undone = d.run.meta(), true
			return d.repeat(res.Wallet, o)
		}
	case *wallet.Block:
		if o.Change != nil && !o.Wallet.IsZero() {
			d.shard.undoneBlocks[o.Wallet] = d.shard.undoneBlocks[o.Wallet].With(o.Request())
		}
	case *wallet.GrantFreeRounds:
		d.grants[grantKey{o.Wallet, o.GrantID}] = o
	case *wallet.CancelFreeRounds:
		return d.repeat(o.Wallet, d.grants[grantKey{o.Wallet, o.GrantID}], o)
	case *wallet.SettleItem:
		if res.Resolved {
			return d.repeat(o.Wallet, d.approvals[o.Item], o)
		}
		d.approvals[o.Item] = o
	}
	return nil
}

// repeat applies the operations that are not nil.
func (d *decisions) repeat(id wallet.ID, ops ...wallet.Op) error {
	if err := d.run.openUndoneWallet(d.shard, id); err != nil {
		return err
	}
	return d.run.applyDecision(d.shard, slices.DeleteFunc(ops, func(op wallet.Op) bool { return op == nil }))
}

// applyDecision ignores a refusal, because the restored state then has nothing to cancel or settle.
func (r *run) applyDecision(s *shard, ops []wallet.Op) error {
	err := r.apply(s, ops...)
	refusal, refused := errors.AsType[*wallet.Refusal](err)
	if !refused {
		return err
	}
	if refusal.Code == wallet.CodePlayerBlocked {
		s.refusedDecisions = append(s.refusedDecisions, ops)
	}
	return nil
}

// retryDecisions runs once the wallets have their newest blocks.
func (r *run) retryDecisions(s *shard) (err error) {
	for _, ops := range s.refusedDecisions {
		err = errors.Join(err, r.applyDecision(s, ops))
	}
	return err
}
