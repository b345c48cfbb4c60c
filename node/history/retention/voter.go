package retention

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	tick = time.Second
	// deleteDelay lets the other voters learn of a boundary before objects vanish from an archive
	// that they share.
	deleteDelay = 3 * time.Second
	// maxRetryPause limits the backoff of work that fails or is held back.
	maxRetryPause = 10 * time.Minute
	// searchTime limits one call's search for old records, so that the call can still respond.
	searchTime = 2 * time.Second
)

// voter is one replica's part in retention.
type voter struct {
	Replica
	*Config
	shard uint32

	mu sync.Mutex
	// due is how far an earlier search got. It holds for its cutoff and all later ones.
	due struct {
		seq      uint64
		cutoffMS int64
	}
	// prepareErr and deleteErr are the failures of the latest attempts.
	prepareErr, deleteErr error
}

// Keep answers for a replica, and deletes its pruned history, until ctx is done.
func (s *Service) Keep(ctx context.Context, shard uint32, r Replica) {
	v := &voter{Replica: r, Config: &s.cfg, shard: shard}
	s.replicas.Store(shard, v)
	defer s.replicas.CompareAndDelete(shard, v)
	defer s.cfg.Report(shard, stepDelete, false)
	for pause := tick; ; {
		err := v.follow(ctx)
		if ctx.Err() != nil {
			return
		}
		v.mu.Lock()
		v.deleteErr = err
		v.mu.Unlock()
		if pause = min(2*pause, maxRetryPause); err == nil {
			pause = tick
		} else if pause >= time.Minute {
			s.cfg.Log.WarnContext(ctx, "pruned history has not been deleted; will retry", "shard", shard, "error", err)
		}
		s.cfg.Report(shard, stepDelete, pause >= time.Minute)
		wait.Next(ctx, pause)
	}
}

// follow applies the cluster's boundary to the journal. It deletes nothing before this voter has the
// roots, which a new voter copies from the others.
func (v *voter) follow(ctx context.Context) error {
	if err := v.Journal.Prune(v.Record.Retention().BoundaryOf(v.shard)); err != nil {
		return err
	}
	b := v.Journal.Boundary()
	if b.Seq == 0 {
		return nil
	}
	if err := v.Roots.Cover(ctx, b.Seq); err != nil {
		return fmt.Errorf("no voter has supplied the Merkle roots of the pruned history: %w", err)
	}
	if !v.Journal.Deleting() || !wait.For(ctx, deleteDelay) {
		return nil
	}
	for v.Journal.Deleting() && v.Journal.Boundary() == b && ctx.Err() == nil {
		if err := v.Journal.DeletePruned(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (v *voter) answer(ctx context.Context, q question) (a answer, err error) {
	switch {
	case q.Wallet != "":
		id, _ := wallet.ParseID(q.Wallet) // no wallet has the zero id
		v.View(func(sh *wallet.Shard) { _, _, a.Exists = sh.Owner(id) })
	case q.Operator != "":
		v.View(func(sh *wallet.Shard) { _, a.Exists = sh.OperatorProfile(q.Operator) })
	case q.PrepareSeq != 0:
		a.Boundary, err = v.prepare(ctx, q.PrepareSeq)
		v.mu.Lock()
		v.prepareErr = err
		v.mu.Unlock()
	default:
		a = v.assess(ctx, q)
	}
	return a, err
}

// assess finds the furthest boundary that this voter accepts.
func (v *voter) assess(ctx context.Context, q question) (a answer) {
	pruned := v.Journal.Boundary().Seq
	if !v.Journal.Deleting() {
		a.DeletedSeq = pruned
	}
	var shardMS int64
	v.View(func(sh *wallet.Shard) { shardMS = sh.Head().TimeMS })
	note := func(err error) {
		if err != nil {
			a.Obstacles = append(a.Obstacles, fmt.Sprintf("%s: %v", v.Node, err))
		}
	}
	limit := func(seq uint64, why error) {
		if seq < a.SafeSeq {
			a.SafeSeq = max(seq, pruned)
			note(why)
		}
	}
	cutoffMS := min(q.CutoffMS, termCutoff(q.TermDays, min(shardMS, v.Now().UnixMilli())))
	if cutoffMS < q.CutoffMS {
		note(errors.New("its clock or the shard's time has not reached the day of the node that asks"))
	}
	due, err := v.findDue(ctx, cutoffMS)
	a.SafeSeq = due
	note(err)
	if a.SafeSeq > pruned && v.Backup != nil {
		if seq, err := v.Backup.OldestSnapshotSeq(ctx, v.shard); err != nil {
			limit(0, fmt.Errorf("the backup cannot be read: %w", err))
		} else {
			limit(v.segmentsBefore(seq), errors.New("the backup can still restore a time before then, or has no snapshot yet"))
		}
	}
	if a.SafeSeq > pruned {
		if err := v.Roots.Cover(ctx, a.SafeSeq); err != nil {
			limit(v.Roots.Covered(), fmt.Errorf("the Merkle roots are not complete: %w", err))
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if note(v.deleteErr); a.SafeSeq > pruned {
		note(v.prepareErr)
	}
	return a
}

// segmentsBefore returns the end of the last whole segment that precedes seq.
func (v *voter) segmentsBefore(seq uint64) uint64 {
	records := uint64(v.Journal.SegmentRecords())
	return (max(seq, 1) - 1) / records * records
}

// findDue returns the end of the last segment that is older than the cutoff, and is not the end of the
// journal. It walks forward instead of bisecting, because shard time can have been set back.
func (v *voter) findDue(ctx context.Context, cutoffMS int64) (due uint64, _ error) {
	due = v.Journal.Boundary().Seq
	if cutoffMS == 0 {
		return due, nil
	}
	v.mu.Lock()
	if v.due.cutoffMS <= cutoffMS {
		due = max(due, v.due.seq)
	}
	v.mu.Unlock()
	defer func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.due.seq, v.due.cutoffMS = due, cutoffMS
	}()
	last, _ := v.Journal.Last()
	end, records, began := v.segmentsBefore(last), uint64(v.Journal.SegmentRecords()), time.Now()
	for _, stride := range []uint64{journal.PackSegments * records, records} {
		for seq := due + stride; seq <= end; seq += stride {
			if ctx.Err() != nil || time.Since(began) > searchTime {
				return due, errors.New("it is still searching its history")
			}
			_, atMS, err := v.read(seq)
			if _, missing := errors.AsType[*journal.MissingError](err); missing {
				continue // a later record bounds its age
			}
			if err != nil {
				return due, err
			}
			if atMS >= cutoffMS {
				end = seq
				break
			}
			due = seq
		}
	}
	return due, nil
}

func (v *voter) read(seq uint64) (rec journal.Record, timeMS int64, err error) {
	if rec, err = v.Journal.Get(seq); err != nil {
		return rec, 0, err
	}
	res, err := wallet.DecodeResult(rec.Result)
	if err != nil {
		return rec, 0, fmt.Errorf("read record %d: %w", seq, err)
	}
	return rec, res.TimeMS, nil
}

// prepare makes the roots up to seq durable on this voter and in its backup, and returns the boundary
// at seq.
func (v *voter) prepare(ctx context.Context, seq uint64) (none journal.Boundary, _ error) {
	first, beginsMS, err := v.read(seq + 1)
	if err != nil {
		return none, err
	}
	if _, err := v.Roots.Entries(v.Journal.Boundary().Seq+1, seq); err != nil {
		return none, err
	}
	if v.Backup != nil {
		if err := v.Backup.EnsureRoots(ctx, v.shard, seq, uint64(v.Journal.SegmentRecords()), v.Roots.Entries); err != nil {
			return none, err
		}
	}
	return journal.Boundary{Seq: seq, Hash: first.Prev, BeginsMS: beginsMS}, nil
}
