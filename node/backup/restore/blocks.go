package restore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// block is a block state, and the reason that the journal gives for carrying it over.
type block struct {
	wallet.BlockState

	reason string
	// unseen is true if the lineage shows that the restored cluster never had this state.
	unseen bool
}

// newestBlocks holds each player's last block or unblock. Every shard records it, but
// the shards' backups end at different moments.
type newestBlocks struct {
	players map[wallet.Hash]*block
	// epoch and version are the highest ones in the states that were read.
	epoch   uint32
	version uint8
}

func (b *newestBlocks) add(s *wallet.Shard, cluster string) error {
	epoch, err := shardsettings.HighestEpoch(s)
	if err != nil {
		return err
	}
	b.epoch, b.version = max(b.epoch, epoch), max(b.version, s.Head().Version)
	players, err := s.PlayerBlocks()
	for player, state := range players {
		known := cmp.Or(b.players[player], &block{})
		if state.Number > known.Number {
			known.reason = "ordered in cluster " + cluster
		}
		known.BlockState = shardsettings.MergeBlocks(known.BlockState, state)
		b.players[player] = known
	}
	return err
}

func (r *run) newestBlocks(ctx context.Context) (*newestBlocks, error) {
	own := &newestBlocks{players: map[wallet.Hash]*block{}}
	r.relatedLimits, r.read = map[wallet.ID][]wallet.LimitState{}, map[string]lineage.Positions{}
	r.relatedErasures = map[string][]wallet.ID{}
	for _, s := range r.allShards() {
		if err := own.add(s.newest, r.cfg.Cluster); err != nil {
			return nil, err
		}
		notePosition(r.read, r.cfg.Cluster, s.Shard, s.newest.Head().Seq)
	}
	if err := r.adoptWalletBlocks(ctx, own); err != nil {
		return nil, err
	}
	for _, from := range r.related {
		other, limits := &newestBlocks{players: map[wallet.Hash]*block{}}, newForeignLimits()
		for _, id := range slices.Sorted(maps.Keys(from.ends())) {
			if err := r.tolerateRelated(from.Cluster, r.readRelated(ctx, from, id, other, limits)); err != nil {
				return nil, fmt.Errorf("read the player blocks of cluster %s: %w", from.Cluster, err)
			}
		}
		own.tighten(other)
		r.keepLimits(from.Cluster, limits)
	}
	return own, nil
}

// readRelated adds the protections in another cluster's shard to blocks and limits.
func (r *run) readRelated(ctx context.Context, from *source, id uint32, blocks *newestBlocks, limits *foreignLimits) error {
	state, err := r.loadRelated(ctx, from, id)
	if err != nil {
		return err
	}
	if err := blocks.add(state.Shard, from.Cluster); err != nil {
		return err
	}
	players, err := state.Shard.PlayerBlocks()
	if err != nil {
		return err
	}
	head := state.Shard.Head()
	mergedSeq, isMerged := r.relatives.merged[from.Cluster][id]
	// Nothing that was ordered in a successor or a sibling has reached the restored cluster.
	isBranch := !r.relatives.precedes(from.Cluster) && r.relatives.tree.Of(from.Cluster).Parent != ""
	for player, b := range players {
		if isMerged && b.Seq > mergedSeq || isBranch && b.Number >= wallet.OrderNumber(head.Epoch, 0) {
			blocks.players[player].unseen = true
		}
	}
	notePosition(r.read, from.Cluster, id, head.Seq)
	var own *wallet.Shard
	if s := r.shardByID(id); s != nil {
		own = s.newest
	}
	if err := r.noteErasures(from.Cluster, state.Shard, own); err != nil {
		return err
	}
	return limits.add(state.Shard, own, mergedSeq)
}

// tighten adds another cluster's blocks, but not its unblocks: that cluster may be an undeclared
// test copy.
func (b *newestBlocks) tighten(other *newestBlocks) {
	b.epoch, b.version = max(b.epoch, other.epoch), max(b.version, other.version)
	for player, theirs := range other.players {
		var ours wallet.BlockState
		if known := b.players[player]; known != nil {
			ours = known.BlockState
		}
		// Tokens counts blocks, so a higher count proves a block that this cluster never saw.
		unseen := theirs.unseen || theirs.Number > ours.Number || theirs.Tokens > ours.Tokens
		// An unblock that is not taken must count as new when the operator repeats it.
		keepsLifted := slices.ContainsFunc(ours.Records, func(own wallet.BlockRecord) bool {
			return !slices.ContainsFunc(theirs.Records, func(r wallet.BlockRecord) bool { return r.ID == own.ID })
		})
		if keepsLifted {
			theirs.Requests = nil
		}
		added := slices.DeleteFunc(theirs.Records, func(r wallet.BlockRecord) bool {
			// A self-exclusion counts whatever the numbers say, since lifting one keeps its record.
			return !unseen && !r.SelfExclusion || slices.ContainsFunc(ours.Records, func(own wallet.BlockRecord) bool { return covers(own, r) })
		})
		if !unseen {
			theirs.Blocked = 0
		}
		if theirs.Blocked&^ours.Blocked != 0 || len(added) != 0 {
			theirs.Records = slices.Concat(ours.Records, added)
			theirs.Blocked, theirs.Number = theirs.Blocked|ours.Blocked, max(theirs.Number, ours.Number+1)
			theirs.Tokens, theirs.Requests = max(theirs.Tokens, ours.Tokens), ours.Requests.With(theirs.Requests...)
			b.players[player] = theirs
		}
	}
}

// covers reports whether one record makes another redundant. Reasons do not count, so that another
// cluster cannot bring back one that was erased.
func covers(a, b wallet.BlockRecord) bool {
	a.Reason = b.Reason
	return a == b || a.SelfExclusion && b.SelfExclusion && (a.UntilMS == 0 || b.UntilMS != 0 && a.UntilMS >= b.UntilMS)
}

func (r *run) carryPlayerBlocks(s *shard, players map[wallet.Hash]*block) error {
	for player, want := range players {
		have, err := s.state.Shard.PlayerBlock(player)
		if err == nil {
			err = r.setBlock(s, shardsettings.Settings{Players: map[wallet.Hash]wallet.BlockState{player: want.over(have)}}, want)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// over returns the block state with a number that lets it replace have. The restored state can
// have the higher number if it comes from a cluster that kept running after it was restored.
func (b *block) over(have wallet.BlockState) wallet.BlockState {
	want := b.BlockState
	want.Number = max(want.Number, have.Number)
	return want
}

// setBlock applies the settings of one wallet or player, whose blocks come from source.
func (r *run) setBlock(s *shard, want shardsettings.Settings, source *block) error {
	ops, err := shardsettings.Missing(s.state.Shard, want, wallet.Meta{Actor: actor, Reason: source.reason})
	for i := 0; i < len(ops) && err == nil; i++ {
		if op, isBlock := ops[i].(*wallet.Block); isBlock {
			err = r.applyBlock(s, op)
		} else {
			err = r.apply(s, ops[i])
		}
	}
	return err
}

// applyBlock fails if the ledger takes op for a retry or for an outdated operation.
func (r *run) applyBlock(s *shard, op *wallet.Block) error {
	before := s.state.Shard.Head().Seq
	if err := r.apply(s, op); err != nil {
		return err
	}
	if s.state.Shard.Head().Seq == before {
		if op.Copy != nil {
			return nil // the shard has these records, and a self-exclusion that they lack
		}
		return fmt.Errorf("the ledger ignored the block with the idempotency key %q", op.Key)
	}
	s.AddedBlocks++
	return nil
}
