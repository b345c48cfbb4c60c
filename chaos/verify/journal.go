package verify

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/check"
	"github.com/edgereel/edgereel/wallet"
)

// journal is one replica's, read and recomputed.
type journal struct {
	facts  []*check.Fact
	games  []recorded // what concerns game sessions, in order
	seeds  seedOrder
	swaps  []check.Problem // sessions with another seed than was committed
	at     wallet.Hash     // chain hash at the common sequence
	broken error           // what is wrong with it
	err    error           // why it could not be read
}

// readJournal walks through a whole journal up to the replica's head.
func readJournal(ctx context.Context, shard uint32, r *replica, common uint64, keep bool) journal {
	var j journal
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
			return nil //nolint:nilerr // what follows a fault proves nothing
		}
		var fact *check.Fact
		if fact, j.broken = readEntry(chain, entry); j.broken != nil {
			return nil //nolint:nilerr // a finding, not a failure to read
		}
		seq, hash := chain.Head()
		if seq == common {
			j.at = hash
		}
		if keep {
			opened, err := j.seeds.follow(seq, chain.Op(), entry.GetResult())
			if err != nil {
				return err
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
