package restore

import (
	"errors"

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

// repeat applies the operations that are not nil. A refusal means that there is nothing to cancel or
// settle in the restored state.
func (d *decisions) repeat(id wallet.ID, ops ...wallet.Op) error {
	err := d.run.openUndoneWallet(d.shard, id)
	for _, op := range ops {
		if op != nil && err == nil {
			err = d.run.apply(d.shard, op)
		}
	}
	if _, refused := errors.AsType[*wallet.Refusal](err); refused {
		return nil
	}
	return err
}
