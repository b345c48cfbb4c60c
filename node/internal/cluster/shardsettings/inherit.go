package shardsettings

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/internal/casino/brands"
	"github.com/edgereel/edgereel/wallet"
)

// Inherit gives a new shard the settings of the others. A game that any of them has disabled
// is disabled too. It needs every shard's leader, and is safe to retry.
func (s Service) Inherit(ctx context.Context, shard uint32) error {
	_, err := s.ask(ctx, request{Shard: shard, Inherit: true})
	return err
}

func (s Service) inherit(ctx context.Context, group *consensus.Group) error {
	all, err := s.Read(ctx)
	if err != nil {
		return err
	}
	ops, profiles := slices.Concat(all...), map[string]*wallet.Operator{}
	for _, op := range ops {
		if o, ok := op.(*wallet.Operator); ok {
			profiles[o.Operator] = brands.Merge(profiles[o.Operator], o)
		}
	}
	for _, op := range ops {
		if o, ok := op.(*wallet.Operator); ok {
			op = profiles[o.Operator]
		}
		var needed bool
		if group.View(func(sh *wallet.Shard) { needed = lacks(sh, op) }); !needed {
			continue
		}
		if _, err := group.Submit(ctx, consensus.Propose(wallet.ID{}, op)); err != nil {
			return fmt.Errorf("copy a %s operation to shard %d: %w", op.Kind(), group.Shard(), err)
		}
	}
	return nil
}

func lacks(sh *wallet.Shard, op wallet.Op) bool {
	switch want := op.(type) {
	case *wallet.RequireTokens:
		return !sh.RequiresTokens()
	case *wallet.Operator:
		have, _ := sh.OperatorProfile(want.Operator)
		have.Meta = want.Meta
		return want.Revision() > have.Revision() || have.Revision() == 0 && !bytes.Equal(wallet.EncodeOp(&have), wallet.EncodeOp(want))
	case *wallet.Release:
		have, _ := sh.BuildsOf(want.Game)
		return want.RegistrySeq > have.RegistrySeq
	case *wallet.Catalogue:
		have, _ := sh.BuildsOf(want.Game)
		return !have.Halted
	}
	return false
}
