package restore

import (
	"context"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// block is a block state, and the journal that has its last operation. journal is nil
// if the block is not from the restored cluster's ledger.
type block struct {
	wallet.BlockState

	journal *storage.Journal
	reason  string
}

// newestBlocks holds each player's last block or unblock. Every shard records it, but
// the shards' backups end at different moments.
type newestBlocks struct {
	players map[wallet.Hash]*block
	// epoch and version are the highest ones in the states that were read.
	epoch   uint32
	version uint8
}

func (b *newestBlocks) add(s *wallet.Shard, journal *storage.Journal, cluster string) error {
	b.epoch, b.version = max(b.epoch, s.Head().Epoch), max(b.version, s.Head().Version)
	players, err := s.PlayerBlocks()
	for player, state := range players {
		if known := b.players[player]; known == nil || state.Number > known.Number {
			b.players[player] = &block{state, journal, "ordered in cluster " + cluster}
		}
	}
	return err
}

func (r *run) newestBlocks(ctx context.Context) (*newestBlocks, error) {
	own := &newestBlocks{players: map[wallet.Hash]*block{}}
	for _, s := range r.shards {
		if err := own.add(s.newest, s.newestJournal, r.cfg.Cluster); err != nil {
			return nil, err
		}
	}
	r.relatedLimits = map[wallet.ID][]wallet.LimitState{}
	for _, from := range r.related {
		other := &newestBlocks{players: map[wallet.Hash]*block{}}
		for _, id := range from.Keys.Shards {
			state, err := r.loadShard(ctx, from, id, nil, 0)
			if err == nil {
				err = other.add(state.Shard, nil, from.Cluster)
			}
			if err == nil {
				err = r.addRelatedLimits(state.Shard)
			}
			if err := r.tolerate(err); err != nil {
				return nil, fmt.Errorf("read the player blocks of cluster %s: %w", from.Cluster, err)
			}
		}
		own.tighten(other)
	}
	return own, nil
}

// tighten adds another cluster's blocks, but not its unblocks: that cluster may be a test
// copy.
func (b *newestBlocks) tighten(other *newestBlocks) {
	b.epoch, b.version = max(b.epoch, other.epoch), max(b.version, other.version)
	for player, theirs := range other.players {
		var ours wallet.BlockState
		if known := b.players[player]; known != nil {
			ours = known.BlockState
		}
		// Tokens counts blocks, so a higher count proves a block that this cluster never saw.
		unseen := theirs.Number > ours.Number || theirs.Tokens > ours.Tokens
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
			b.players[player] = theirs
		}
	}
}

// covers reports whether one record makes another redundant.
func covers(a, b wallet.BlockRecord) bool {
	return a == b || a.SelfExclusion && b.SelfExclusion && (a.UntilMS == 0 || b.UntilMS != 0 && a.UntilMS >= b.UntilMS)
}

func sameBlocks(a, b wallet.BlockState) bool {
	return a.Blocked == b.Blocked && slices.Equal(a.Records, b.Records)
}

func (r *run) carryPlayerBlocks(s *shard, players map[wallet.Hash]*block) error {
	have, err := s.state.Shard.PlayerBlocks()
	if err != nil {
		return err
	}
	for player, want := range players {
		if have[player].Number == want.Number && sameBlocks(have[player], want.BlockState) {
			continue
		}
		if err := r.setBlock(s, wallet.Block{Lookup: player}, have[player], *want); err != nil {
			return err
		}
	}
	return nil
}

// setBlock brings the wallet or player that op names from one block state to another.
// The last operation repeats the original's idempotency key, person and reason.
func (r *run) setBlock(s *shard, op wallet.Block, have wallet.BlockState, want block) error {
	if sameBlocks(have, want.BlockState) && have.Number >= want.Number && have.Tokens >= want.Tokens {
		return nil
	}
	if err := r.activate(s, wallet.VersionOf(&op)); err != nil {
		return err
	}
	op.Meta, op.Person, op.Number = r.meta(), actor, max(want.Number, have.Number)
	newKey := func() string { return r.newKey(s) }
	// Each block of play revokes one generation of tokens, including the final block.
	generation := have.Tokens
	if want.Blocked != 0 || want.Records.AddsTo(have.Records) {
		generation++
	}
	for ; generation < want.Tokens; generation++ {
		op.Key, op.Blocked = newKey(), wallet.BlockedPlay
		if err := r.applyBlock(s, &op); err != nil {
			return err
		}
	}
	op.Key, op.Blocked, op.Reason = newKey(), want.Blocked, want.reason
	records := want.All(wallet.BlockOrigin{Reason: want.reason, Person: actor})
	if len(have.Records)+len(want.Records) != 0 {
		op.Copy, op.Blocked = &records, records.Blocked(s.newest.Head().TimeMS)
	}
	if want.journal != nil {
		recorded, err := readOp(want.journal, want.Seq)
		if err != nil {
			return err
		}
		if original, ok := recorded.(*wallet.Block); ok {
			op.Person, op.Reason = original.Person, original.Reason
			retry := op
			retry.Key = original.Key
			if original.Change != nil {
				retry.Copy, retry.Change, retry.Blocked = &records, original.Change, original.Blocked
			}
			if r.applyBlock(s, &retry) == nil {
				return nil
			} // otherwise this shard has used the key, and the new one takes its place
		}
	}
	return r.applyBlock(s, &op)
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
