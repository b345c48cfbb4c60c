package settingsync

import (
	"context"
	"errors"
	"slices"

	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// Inherit gives a new shard the settings of the others. It gets every halt and quarantine that
// any of them has. It needs every shard's leader, and is safe to retry.
func (s Service) Inherit(ctx context.Context, shard uint32) error {
	parts := uint32(1 + s.Count()/perPart)
	for part := range parts {
		if _, err := s.ask(ctx, request{Shard: shard, Inherit: true, selection: selection{Part: part, Parts: parts}}); err != nil {
			return err
		}
	}
	// Each page of blocks has a call of its own, so that their number cannot exceed a timeout.
	for after := (wallet.Hash{}); ; {
		last, err := s.ask(ctx, request{Shard: shard, Inherit: true, BlocksAfter: after[:]})
		if err != nil || len(last) == 0 {
			return err
		}
		block, ok := last[0].(*wallet.Block)
		if !ok {
			return errors.New("the response to a copy of blocks names no player")
		}
		after = block.Lookup
	}
}

// inherit copies the selected settings other than blocks.
func (s Service) inherit(ctx context.Context, shard Shard, req request) error {
	others := slices.DeleteFunc(slices.Clone(s.Shards()), func(id uint32) bool { return id == req.Shard })
	all, err := s.read(ctx, others, req.selection)
	if err != nil {
		return err
	}
	return Supply(ctx, shard, shardsettings.Merge(all...), s.copied())
}

// inheritBlocks copies one page of blocks, and returns its last operation if there is one. One
// source is enough, because a change to a player's blocks succeeds only once every shard of the
// directory has it, and an added shard holds no directory of an existing operator.
func (s Service) inheritBlocks(ctx context.Context, shard Shard, after []byte) ([]wallet.Op, error) {
	ops, err := s.ask(ctx, request{Shard: s.Shards()[0], BlocksAfter: after})
	if err != nil || len(ops) == 0 {
		return nil, err
	}
	page, err := shardsettings.FromOps(ops)
	if err != nil {
		return nil, err
	}
	return ops[len(ops)-1:], Supply(ctx, shard, page, s.copied())
}

func (s Service) copied() wallet.Meta {
	return wallet.Meta{Actor: s.Node, Reason: "copied from another shard"}
}

// The size of a page of blocks. A mesh response may have 4 MiB, and JSON enlarges it by a third.
const (
	pagePlayers = 1000
	pageBytes   = 1 << 20
)

// blocksPage returns one operation for each of the next players with blocks, in order.
func blocksPage(players map[wallet.Hash]wallet.BlockState, meta wallet.Meta) ([]wallet.Op, error) {
	for player, blocks := range players {
		// Only wallets check tokens. Without revocations to repeat, each copy is one atomic operation.
		blocks.Tokens = 0
		players[player] = blocks
	}
	// The operations have only the fields that these blocks have, so they need no newer version than their shard.
	ops, err := shardsettings.Settings{Version: wallet.Version, Players: players}.Ops(meta)
	size := 0
	for i, op := range ops {
		if size += len(wallet.EncodeOp(op)); size > pageBytes {
			return ops[:i+1], err
		}
	}
	return ops, err
}
