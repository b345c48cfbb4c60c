package settingsync

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// Shard is this node's replica of a shard.
type Shard interface {
	Leads() bool
	View(fn func(*wallet.Shard))
	Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error)
}

// maxInFlight is how many wallets and players get their blocks at the same time.
const maxInFlight = 64

// Supply commits the settings that a shard lacks. This node must lead the shard.
func Supply(ctx context.Context, shard Shard, want shardsettings.Settings, meta wallet.Meta) (err error) {
	var ops []wallet.Op
	if shard.View(func(sh *wallet.Shard) { ops, err = shardsettings.Missing(sh, want, meta) }); err != nil {
		return err
	}
	var work errgroup.Group
	work.SetLimit(maxInFlight)
	for len(ops) > 0 {
		id, n := subject(ops[0]), 1
		for n < len(ops) && subject(ops[n]) == id {
			n++
		}
		run := ops[:n]
		ops = ops[n:]
		if !id.IsZero() {
			work.Go(func() error { return submit(ctx, shard, id, run) })
		} else if err := submit(ctx, shard, id, run); err != nil { // these come first, and the rest depend on them
			return err
		}
	}
	return work.Wait()
}

// subject returns the ID by which the proposer orders an operation, or zero for a shard-wide one.
func subject(op wallet.Op) wallet.ID {
	switch o := op.(type) {
	case *wallet.OpenWallet:
		return o.Wallet
	case *wallet.Block:
		if o.Wallet.IsZero() {
			return wallet.ID(o.Lookup[:16])
		}
		return o.Wallet
	}
	return wallet.ID{}
}

func submit(ctx context.Context, shard Shard, id wallet.ID, ops []wallet.Op) error {
	for _, op := range ops {
		prepare := func(_ context.Context, view func(func(*wallet.Shard))) (checked wallet.Op, _ *wallet.Result, _ error) {
			view(func(sh *wallet.Shard) { checked = sh.WithNewKeys(op) })
			return checked, nil, nil
		}
		if _, err := shard.Submit(ctx, consensus.Task{Wallet: id, Prepare: prepare}); err != nil {
			return fmt.Errorf("commit a missing %s operation: %w", op.Kind(), err)
		}
	}
	return nil
}
