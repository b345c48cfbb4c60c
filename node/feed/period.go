package feed

import (
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/wallet"
)

// period is the state of a stream of seamless records. It is nil in a stream of events.
type period struct {
	toMS int64
	// unsorted is set if a record after the period may be followed by one in it.
	unsorted bool
	// next collects the records of the next response, and searches counts the old wins among them.
	next     *edgereelv1.SeamlessRecords
	searches int
	// undelivered has the wins that this stream has sent without their delivery.
	undelivered map[wallet.BetID]bool
	erased      map[wallet.ID]bool
}

// maxSearches keeps the deliveries after an outage from delaying one response for long.
const maxSearches = 32

func (p *period) endedAt(ms int64) bool { return p != nil && !p.unsorted && ms >= p.toMS }

func (p *period) endsBatchAt(ms int64) bool {
	return p.endedAt(ms) || p != nil && p.searches >= maxSearches
}

// take returns the records for a response whose watermark is ms.
func (p *period) take(ms int64) *edgereelv1.SeamlessRecords {
	if p == nil {
		return nil
	}
	records := p.next
	records.Ended = p.endedAt(ms)
	p.next, p.searches = &edgereelv1.SeamlessRecords{FromBeginning: records.GetFromBeginning()}, 0
	clear(p.erased)
	return records
}

// beginPeriod returns the sequence after which a stream of seamless records starts. It does not look
// for the starts of the epochs, which may be in cold storage.
func (r *reader) beginPeriod(req *edgereelv1.FollowRequest, confirmed uint64) (seq uint64, err error) {
	p := &period{toMS: req.GetSeamless().GetToMs(), undelivered: map[wallet.BetID]bool{}, erased: map[wallet.ID]bool{}, next: &edgereelv1.SeamlessRecords{}}
	r.replica.Group.View(func(s *wallet.Shard) { r.epochs, p.unsorted = lineage{{Epoch: s.Head().Epoch}}, s.WasSetBack() })
	if r.period, seq = p, req.GetAfter().GetSeq(); seq == 0 && !req.GetFromHead() {
		seq, err = r.replica.lastBefore(req.GetSeamless().GetFromMs(), confirmed)
		p.next.FromBeginning = seq == 0
	}
	return seq, err
}

// lastBefore returns the last sequence up to last whose time precedes ms, or 0 if none is kept. It
// searches backwards in growing steps, and an unreadable record matters only if the search ends there.
func (r *Replica) lastBefore(ms int64, last uint64) (found uint64, unreadable error) {
	low, high := audit.BoundaryOf(r.Journal).Seq+1, last+1
	for step := uint64(1); low < high; step *= 2 {
		step = min(step, (high-low+1)/2)
		middle := high - step
		var res *wallet.Result
		rec, err := r.recordFrom(middle)
		if err == nil {
			res, err = wallet.DecodeResult(rec.Result)
		}
		if err == nil && res.TimeMS >= ms {
			high = middle
		} else {
			low, found, unreadable = middle+1, middle, err
		}
	}
	return found, unreadable
}
