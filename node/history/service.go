// Package history tracks which voters hold a shard's old journal segments (PROTOCOL 6). It
// reports segments that nobody has, writes them off on request, and keeps the voter with
// the last copy from being removed. The journals fetch missing segments themselves.
package history

import (
	"context"
	"log/slog"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/storage/journal"
)

const (
	surveyEvery = time.Second
	// surveysPerSearch is the number of surveys between two searches for written-off segments.
	surveysPerSearch = 10
)

// Service implements HistoryService. All exported fields are required.
type Service struct {
	Node string
	// Journal returns this node's journal of a shard, or nil.
	Journal func(shard uint32) *journal.Journal
	// KeyFiles counts a shard's files of idempotency keys, and lists the numbers of those
	// that this node lacks, from 1.
	KeyFiles func(shard uint32) (count uint64, missing journal.Ranges)
	// LacksKeys, which is optional, reports whether this node cannot look up a shard's keys yet.
	LacksKeys func(shard uint32) bool
	// Voters returns a shard's voters, or none if there is no such shard.
	Voters func(shard uint32) []string
	// Up reports whether another node is running.
	Up   func(node string) bool
	Mesh meshcall.Mesh
	// Record replicates a write-off, and WriteOffs lists the recorded ones.
	Record    func(ctx context.Context, req *edgereelv1.WriteOffRequest, digest [32]byte) error
	WriteOffs func(shard uint32) []journal.WriteOff
	// Boundary returns the end of a shard's pruned history, and Roots the sequence up to which this
	// node has its Merkle roots.
	Boundary func(shard uint32) journal.Boundary
	Roots    func(shard uint32) uint64
	// RootsSeq returns the end of the segments whose Merkle roots this node has stored.
	RootsSeq func(shard uint32) (uint64, error)
	// Report publishes the numbers of missing and lost operations.
	Report func(shard uint32, missing, lost uint64)
	Log    *slog.Logger

	mu   sync.Mutex
	lost map[uint32]journal.Ranges
}

// Run keeps a shard's status and metrics up to date until ctx is done.
func (s *Service) Run(ctx context.Context, shard uint32, j *journal.Journal) {
	var checked journal.Ranges
	for surveys := 1; ; surveys++ {
		s.survey(ctx, shard, j)
		if surveys%surveysPerSearch == 0 {
			s.searchWrittenOff(ctx, shard, j)
		}
		checked = s.checkWrittenOff(ctx, shard, j, checked)
		if !wait.Next(ctx, surveyEvery) {
			return
		}
	}
}

// searchWrittenOff has the journal fetch written-off segments that were put back on another voter.
func (s *Service) searchWrittenOff(ctx context.Context, shard uint32, journal *journal.Journal) {
	writtenOff := journal.WrittenOff()
	if len(writtenOff) == 0 {
		return
	}
	s.askEach(ctx, s.Voters(shard), question{Shard: shard}, func(r response) bool {
		if r.err == nil && len(writtenOff.Within(r.held()...)) > 0 {
			journal.RetryWrittenOff()
		}
		return true
	})
}

// checkWrittenOff reads the written-off segments that are not in checked and seem to be
// available. A new voter trusts the file names in a shared archive, so it would otherwise
// take a corrupt file for an intact one.
func (s *Service) checkWrittenOff(ctx context.Context, shard uint32, journal *journal.Journal, checked journal.Ranges) journal.Ranges {
	for _, w := range s.WriteOffs(shard) {
		unchecked := holdingsOf(journal).held().Within(w.Range).Without(checked...)
		_ = journal.VerifyRanges(ctx, unchecked, context.Context.Err) // the journal marks what is corrupt
		checked = checked.With(unchecked...)
	}
	return checked
}

// survey finds out which of this node's missing segments no other voter has. While a
// voter does not respond, no further segment is called lost.
func (s *Service) survey(ctx context.Context, shard uint32, j *journal.Journal) {
	inOrigin := j.InOrigin() // first, so that a segment that is being copied never looks missing
	missing := s.unavailable(shard, j).Without(j.WrittenOff()...).Without(inOrigin...)
	lost, earlier := missing, s.lostIn(shard)
	for _, voter := range s.Voters(shard) {
		if len(lost) == 0 {
			break
		}
		if theirs, err := s.ask(ctx, voter, question{Shard: shard}); err == nil {
			lost = lost.Without(theirs.held()...)
		} else {
			lost = lost.Within(earlier...)
		}
	}
	if news := lost.Without(earlier...); len(news) > 0 {
		s.Log.ErrorContext(ctx, "no voter has an intact copy of some journal segments; run `edgereel doctor`", "shard", shard, "sequences", news.String())
	}
	s.Report(shard, missing.Count(), lost.Count())
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lost == nil {
		s.lost = map[uint32]journal.Ranges{}
	}
	s.lost[shard] = lost
}

// unavailable omits pruned history even if the journal has yet to learn of it.
func (s *Service) unavailable(shard uint32, j *journal.Journal) journal.Ranges {
	return j.Unavailable().Without(journal.Range{First: 1, Last: s.Boundary(shard).Seq})
}

func (s *Service) lostIn(shard uint32) journal.Ranges {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lost[shard]
}

// Describe adds the missing, lost and written-off ranges to the status of a local replica.
func (s *Service) Describe(status *edgereelv1.ShardStatus, journal *journal.Journal) {
	writtenOff := journal.WrittenOff()
	missing := s.unavailable(status.GetShard(), journal).Without(writtenOff...)
	status.Missing, status.WrittenOff = audit.SequenceRanges(missing), audit.SequenceRanges(writtenOff)
	status.Lost = audit.SequenceRanges(missing.Within(s.lostIn(status.GetShard())...))
}
