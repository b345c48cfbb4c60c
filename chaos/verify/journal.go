package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/check"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/wallet"
)

// journal is the result of reading and checking one replica's journal.
type journal struct {
	facts  []*check.Fact
	games  []recorded // the operations of game sessions, in order
	seeds  seedOrder
	swaps  []check.Problem   // sessions whose seed does not match their commitment
	hashes map[uint64]string // the chain hash at each checkpoint that was reached
	broken error             // the violation found in the journal
	err    error             // why it could not be read
	gone   bool              // the node stopped responding
}

// corrupt reports whether the node said that a segment of the journal is corrupt.
func (j *journal) corrupt() bool { return client.CodeOf(j.err) == "journal_corrupt" }

// readJournal reads a replica's journal. If the read fails for a reason other than
// corruption, it retries once, provided that the node still responds. If the node does
// not respond, the result's gone field is set.
func readJournal(ctx context.Context, shard uint32, r *replica, checkpoints []uint64, keep bool) journal {
	j := scanJournal(ctx, shard, r, checkpoints, keep)
	if j.err == nil || j.broken != nil || j.corrupt() || errors.Is(j.err, ErrBadCopy) {
		return j
	}
	probe, cancel := context.WithTimeout(ctx, meetTime)
	defer cancel()
	now, err := meet(probe, r.node)
	// A node that has just restarted may still be behind the sequence number that it
	// reported earlier. Treat it as gone too.
	if j.gone = err != nil || now.heads[shard].GetShardSeq() < r.heads[shard].GetShardSeq(); j.gone {
		return j
	}
	return scanJournal(ctx, shard, r, checkpoints, keep)
}

// scanJournal recomputes the hash chain up to the last sequence number that the
// replica reported. If keep is true, it also collects the operations.
func scanJournal(ctx context.Context, shard uint32, r *replica, checkpoints []uint64, keep bool) journal {
	j := journal{hashes: map[uint64]string{}}
	head := r.heads[shard]
	if head.GetShardSeq() == 0 {
		return j
	}
	if head.GetFirstSeq() > 1 {
		j.broken = fmt.Errorf("the journal begins at %d: what was before cannot be verified", head.GetFirstSeq())
		return j
	}
	chain := check.NewChainReader(shard, 1)
	last := head.GetShardSeq()
	j.err = r.node.ReadJournal(ctx, shard, 1, last, func(entry *edgereelv1.JournalEntry) error {
		if j.broken != nil {
			return nil //nolint:nilerr // entries after a violation cannot be trusted
		}
		var fact *check.Fact
		if fact, j.broken = readEntry(chain, entry); j.broken != nil {
			return nil //nolint:nilerr // a finding, not a failure to read
		}
		seq, hash := chain.Head()
		if slices.Contains(checkpoints, seq) {
			j.hashes[seq] = hash.String()
		}
		if keep {
			opened, err := j.seeds.follow(seq, chain.Op(), entry.GetResult())
			if err != nil {
				j.broken = err
				return nil //nolint:nilerr // a finding, not a failure to read
			}
			if opened != nil && opened.fault != "" {
				j.swaps = append(j.swaps, check.Problem{Check: check.ReplayMismatch, Wallet: fact.Wallet, Shard: shard, Seq: seq, Detail: opened.fault})
			}
		}
		if keep && fact != nil {
			j.facts = append(j.facts, fact)
			if fact.Session != "" {
				j.games = append(j.games, recorded{seq, chain.Op(), fact.Resolved})
			}
		}
		return nil
	})
	if j.err != nil || j.broken != nil {
		return j
	}
	switch seq, hash := chain.Head(); {
	case seq < last:
		j.broken = fmt.Errorf("the journal ends at %d, the replica is at %d", seq, last)
	case hash.String() != head.GetShardHash():
		j.broken = fmt.Errorf("the journal's chain gives %s at %d, the replica says %s", hash, last, head.GetShardHash())
	}
	return j
}

func readEntry(chain *check.ChainReader, entry *edgereelv1.JournalEntry) (*check.Fact, error) {
	record := &wallet.Record{Epoch: entry.GetEpoch(), Seq: entry.GetShardSeq(), Input: entry.GetInput(), Result: entry.GetResult()}
	for _, field := range []struct {
		to   *wallet.Hash
		from []byte
	}{{&record.Prev, entry.GetPrevHash()}, {&record.Leaf, entry.GetLeaf()}, {&record.Salt, entry.GetSalt()}} {
		if len(field.from) != len(field.to) {
			return nil, fmt.Errorf("entry %d has a digest of %d bytes", record.Seq, len(field.from))
		}
		copy(field.to[:], field.from)
	}
	return chain.Read(record)
}
