package leader

import (
	"context"
	"fmt"
	"sync"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// A trail follows the links between one wallet's journal records for one call. It reads no record
// twice, because a read from the archive is a request.
type trail struct {
	s       *Service
	ctx     context.Context
	id      wallet.ID
	records map[uint64]*wallet.Record
	// boundary is where the links end, because earlier records have been pruned.
	boundary journal.Boundary
}

func (s *Service) trailOf(ctx context.Context, id wallet.ID) *trail {
	t := &trail{s: s, ctx: ctx, id: id, records: map[uint64]*wallet.Record{}}
	if j, ok := s.cfg.Journal.(interface{ Boundary() journal.Boundary }); ok {
		t.boundary = j.Boundary()
	}
	return t
}

// codePruned means that a read asks for records that were deleted after the retention term.
const codePruned wallet.Code = "pruned"

// isOldest reports whether no link leads from a record to an earlier one that is kept.
func (t *trail) isOldest(r *wallet.Result) bool { return r.Seq-r.Back <= t.boundary.Seq || r.Back == 0 }

func (t *trail) record(seq uint64) (*wallet.Record, error) {
	if rec := t.records[seq]; rec != nil {
		return rec, nil
	}
	if t.ctx.Err() != nil {
		return nil, late()
	}
	rec, err := t.s.record(t.ctx, t.id, seq)
	if err != nil {
		return nil, fmt.Errorf("read operation %d of wallet %s: %w", seq, t.id, err)
	}
	t.records[seq] = rec
	return rec, nil
}

func (t *trail) read(seq uint64) (*wallet.Result, error) {
	rec, err := t.record(seq)
	if err != nil {
		return nil, err
	}
	return rec.Recalled() //nolint:wrapcheck // it names the record
}

func (t *trail) before(r *wallet.Result) (*wallet.Result, error) {
	if t.isOldest(r) {
		return nil, nil //nolint:nilnil // there is none
	}
	return t.read(r.Seq - r.Back)
}

// findBack is like wallet.FindBack, but skips the reads that an earlier search has made. beyond may
// use only a record's position and time, and the result has nothing else.
func (t *trail) findBack(newest *wallet.Result, beyond func(*wallet.Result) bool) (*wallet.Result, error) {
	pruned := &wallet.Result{}
	found, err := wallet.FindBack(newest, func(seq uint64) (*wallet.Result, error) {
		if seq <= t.boundary.Seq {
			return pruned, nil
		}
		if r := t.s.links.get(seq); r != nil {
			return r, nil
		}
		r, err := t.read(seq)
		if err == nil && newest.WalletSeq-r.WalletSeq > recentOperations {
			t.s.links.put(r)
		}
		return r, err
	}, func(r *wallet.Result) bool { return r != pruned && beyond(r) })
	if found == pruned {
		found = nil
	}
	return found, err
}

// skipToGame goes back to the newest record of one of a game's rounds. If there is none within the
// limits of a call, it returns the oldest record that it has reached.
func (t *trail) skipToGame(at *wallet.Result, game string) (*wallet.Result, error) {
	deadline := t.s.cfg.Now().Add(searchPerCall)
	for (at.Game != game || at.Round == 0) && !t.isOldest(at) && len(t.records) < mostSearched && t.s.cfg.Now().Before(deadline) {
		// If the record n places back is the session's step n earlier, all those between are its steps.
		from := at
		sameRun := func(r *wallet.Result) bool {
			return r == from || r.Kind == wallet.KindPlay && from.Kind == wallet.KindPlay && r.Session == from.Session && r.WalletSeq-r.Step == from.WalletSeq-from.Step
		}
		before, err := wallet.FindBack(from, func(seq uint64) (*wallet.Result, error) {
			if seq <= t.boundary.Seq {
				return &wallet.Result{}, nil
			}
			return t.read(seq)
		}, sameRun)
		if err != nil || before == nil || before.Seq == 0 {
			return at, err
		}
		at = before
	}
	return at, nil
}

const (
	// recentOperations keeps the frequent searches near a wallet's newest record out of the cache.
	recentOperations = 128
	// maxCachedLinks is enough for a few dozen long searches, and takes less than 1 MB.
	maxCachedLinks = 8192
)

// linkCache holds the links of records that searches have passed. The next page of a statement
// takes nearly the same path, and so does the retry of a call that timed out.
type linkCache struct {
	mu    sync.Mutex
	bySeq map[uint64]link
}

type link struct {
	walletSeq, back, backFar uint64
	timeMS                   int64
}

func (c *linkCache) get(seq uint64) *wallet.Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	l, ok := c.bySeq[seq]
	if !ok {
		return nil
	}
	return &wallet.Result{Seq: seq, WalletSeq: l.walletSeq, Back: l.back, BackFar: l.backFar, TimeMS: l.timeMS}
}

func (c *linkCache) put(r *wallet.Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bySeq == nil || len(c.bySeq) >= maxCachedLinks {
		c.bySeq = map[uint64]link{}
	}
	c.bySeq[r.Seq] = link{r.WalletSeq, r.Back, r.BackFar, r.TimeMS}
}
