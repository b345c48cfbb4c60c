package verify

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

// pageEntries is the most journal entries that one call reads from a node. No call lasts
// long, and a failed one is continued where it stopped. A full page ends at a multiple of it.
const pageEntries = 8192

// errLocal marks a failure of this process, such as a full temporary directory.
var errLocal = errors.New("cannot continue the verification")

// journalResult is the result of reading and checking one replica's journal.
type journalResult struct {
	audit      *auditor                  // nil if only the hash chain was checked
	hashes     map[uint64]string         // the chain hash at each replica's last sequence, and after each full page
	writtenOff []Range                   // the ranges that were skipped
	pruned     *edgereelv1.PrunedHistory // nil unless the replica has pruned history
	broken     error                     // the violation found in the journal
	err        error                     // why it could not be read
	earlier    []check.Problem           // what the audit found before a record that is too new
	gone       bool                      // the node stopped responding
}

// corrupt reports whether the node said that a segment of the journal is corrupt.
func (j *journalResult) corrupt() bool { return client.CodeOf(j.err) == "journal_corrupt" }

// fatal reports whether the error ends the verification instead of being a finding.
func (j *journalResult) fatal() bool {
	return errors.Is(j.err, ErrBadCopy) || errors.Is(j.err, errLocal) || isOvertaken(j.err)
}

// isOvertaken reports whether a node has pruned records that it had when the verification began.
func isOvertaken(err error) bool { return client.CodeOf(err) == "pruned" }

// journalReader reads one replica's journal and recomputes its hash chain.
type journalReader struct {
	journalResult
	shard   uint32
	replica *replica
	chain   *check.ChainReader
	resumed position
	ends    []uint64 // the sequence numbers whose hashes are kept
}

// readJournal reads the inspection's range from a replica. If audit is true, it also
// checks the operations, and the caller must close the result's auditor.
func (x *inspection) readJournal(ctx context.Context, r *replica, ends []uint64, audit bool) journalResult {
	j := &journalReader{shard: x.result.Shard, replica: r, resumed: x.resumed, ends: ends}
	j.hashes, j.chain = map[uint64]string{}, check.NewChainReader(j.shard, x.fromSeq)
	if audit {
		j.audit = newAuditor(x, r.node, j.chain)
		if err := x.saved.load(j.audit); err != nil {
			j.err = fmt.Errorf("%w: %w", errLocal, err)
		}
	}
	if j.err == nil {
		j.err = j.readTo(ctx, x.end(r), x)
	}
	if j.err == nil && audit {
		j.err = j.retry(ctx, func() error { return j.audit.finish(ctx) })
	}
	if j.err == nil && errors.Is(j.broken, record.ErrTooOld) {
		if j.err, j.broken = j.broken, nil; audit {
			j.earlier = slices.Concat(j.audit.problems, j.audit.ledger.Problems())
		}
	}
	if j.err != nil {
		j.audit.close()
		j.audit = nil
	}
	return j.journalResult
}

// next returns the sequence number of the next entry.
func (j *journalReader) next() uint64 {
	seq, _ := j.chain.Head()
	return seq + 1
}

// readTo reads up to the sequence number last, to the first violation, or to a stop.
func (j *journalReader) readTo(ctx context.Context, last uint64, x *inspection) error {
	head, first := j.replica.heads[j.shard], j.next()
	j.skipPruned(head.GetPruned())
	if head.GetFirstSeq() > j.next() {
		j.broken = fmt.Errorf("the journal begins at %d: what was before cannot be verified", head.GetFirstSeq())
	}
	if j.resumed.Seq == last && head.GetShardSeq() == last {
		j.broken = j.resumed.compare(head.GetEpoch(), head.GetShardHash())
	} else if j.resumed.Seq != 0 && j.resumed.Seq >= j.pruned.GetToSeq() {
		if err := j.retry(ctx, func() error { return j.compareCheckpoint(ctx) }); err != nil {
			return err
		}
	}
	for j.broken == nil && j.next() <= last {
		page, lost := j.nextPage(last)
		if lost {
			j.skip(page)
		} else if err := j.retry(ctx, func() error { return j.readPage(ctx, page.ToSeq) }); err != nil {
			return err
		}
		if j.audit != nil {
			x.progress.set(j.shard, j.next()-first)
		}
		// Journals can begin at different records, and a stop needs each one's hash at the same sequence.
		if seq, hash := j.chain.Head(); !lost && j.broken == nil && seq < last && seq%pageEntries == 0 {
			j.hashes[seq] = hash.String()
			if x.stopsAfter(seq, j.audit != nil) {
				break
			}
		}
	}
	if hash, ok := j.hashes[head.GetShardSeq()]; j.broken == nil && ok && hash != head.GetShardHash() {
		j.broken = fmt.Errorf("the journal's chain gives %s at %d, the replica says %s", hash, last, head.GetShardHash())
	}
	return nil
}

// skipPruned starts behind the pruned history, and demands that the next entry continues its hash.
func (j *journalReader) skipPruned(pruned *edgereelv1.PrunedHistory) {
	if j.pruned = pruned; pruned == nil {
		return
	}
	if j.audit != nil {
		j.audit.forgetOpenings(pruned.GetToSeq())
	}
	if j.next() > pruned.GetToSeq() {
		return
	}
	hash, err := wallet.ParseHash(pruned.GetHash())
	if err != nil {
		j.broken = fmt.Errorf("the chain hash after the pruned history: %w", err)
	}
	*j.chain = *check.NewChainReader(j.shard, pruned.GetToSeq()+1)
	if j.chain.Anchor(hash); j.audit != nil {
		j.audit.skip()
	}
}

// compareCheckpoint checks that the entry after the checkpoint continues its hash chain.
func (j *journalReader) compareCheckpoint(ctx context.Context) error {
	if _, lost := j.nextPage(j.next()); lost {
		return nil // reported when the range is skipped
	}
	return j.replica.node.ReadJournal(ctx, j.shard, j.next(), j.next(), func(entry *edgereelv1.JournalEntry) error {
		j.broken = j.resumed.compare(j.replica.heads[j.shard].GetEpoch(), hex.EncodeToString(entry.GetPrevHash()))
		return nil
	})
}

// nextPage returns the next range to read, or to skip if it was written off.
func (j *journalReader) nextPage(last uint64) (page Range, lost bool) {
	page = Range{j.next(), last}
	if _, offline := j.replica.node.(*copied); !offline { // a copy is always read from its start
		page.ToSeq = min(last, (page.FromSeq+pageEntries-1)/pageEntries*pageEntries)
	}
	for _, off := range j.replica.heads[j.shard].GetWrittenOff() {
		if off.GetFromSeq() > page.FromSeq {
			page.ToSeq = min(page.ToSeq, off.GetFromSeq()-1)
		} else if off.GetToSeq() >= page.FromSeq {
			return Range{page.FromSeq, min(last, off.GetToSeq())}, true
		}
	}
	return page, false
}

// skip continues behind a range that was written off.
func (j *journalReader) skip(lost Range) {
	j.writtenOff = append(j.writtenOff, lost)
	*j.chain = *check.NewChainReader(j.shard, lost.ToSeq+1)
	if j.audit != nil {
		j.audit.WrittenOff = append(j.audit.WrittenOff, lost)
		j.audit.skip()
	}
}

// readPage reads up to the sequence number last, and has the node replay those steps.
func (j *journalReader) readPage(ctx context.Context, last uint64) error {
	if j.broken == nil && j.next() <= last {
		err := j.replica.node.ReadJournal(ctx, j.shard, j.next(), last, func(entry *edgereelv1.JournalEntry) error { return j.visit(ctx, entry) })
		switch {
		case j.broken != nil: // a finding, not a failure to read
		case err != nil:
			return err
		case j.next() <= last:
			j.broken = fmt.Errorf("the journal ends at %d, the replica is at %d", j.next()-1, j.replica.heads[j.shard].GetShardSeq())
		}
	}
	if j.audit == nil {
		return nil
	}
	return j.audit.remote.flush(ctx)
}

func (j *journalReader) visit(ctx context.Context, entry *edgereelv1.JournalEntry) error {
	var fact *check.Fact
	if fact, j.broken = readEntry(j.chain, entry); j.broken != nil {
		return j.broken // entries after a violation cannot be trusted
	}
	if seq, hash := j.chain.Head(); slices.Contains(j.ends, seq) {
		j.hashes[seq] = hash.String()
	}
	if j.audit == nil {
		return nil
	}
	if err := j.audit.add(ctx, entry, fact); err != nil {
		return fmt.Errorf("%w: %w", errLocal, err)
	}
	return nil
}

// retry runs call, and once more if it fails for a reason other than corruption while the
// node still responds. If the node does not respond, retry sets j.gone.
func (j *journalReader) retry(ctx context.Context, call func() error) error {
	if j.err = call(); j.err == nil || j.corrupt() || j.fatal() {
		return j.err
	}
	probe, cancel := context.WithTimeout(ctx, meetTime)
	defer cancel()
	now, err := meet(probe, j.replica.node)
	// A node that has just restarted may still be behind the sequence number that it
	// reported earlier. Treat it as gone too.
	if j.gone = err != nil || now.heads[j.shard].GetShardSeq() < j.replica.heads[j.shard].GetShardSeq(); j.gone {
		return j.err
	}
	return call()
}

func readEntry(chain *check.ChainReader, entry *edgereelv1.JournalEntry) (*check.Fact, error) {
	rec := &wallet.Record{Epoch: entry.GetEpoch(), Seq: entry.GetShardSeq(), Input: entry.GetInput(), Result: entry.GetResult()}
	for _, field := range []struct {
		to   *wallet.Hash
		from []byte
	}{{&rec.Prev, entry.GetPrevHash()}, {&rec.Leaf, entry.GetLeaf()}, {&rec.Salt, entry.GetSalt()}} {
		if len(field.from) != len(field.to) {
			return nil, fmt.Errorf("entry %d has a digest of %d bytes", rec.Seq, len(field.from))
		}
		copy(field.to[:], field.from)
	}
	return chain.Read(rec)
}
