package consensus

import (
	"context"
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	stalls "github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/storage/journal"
)

// indexTimeout is how long the transfer of a page of the segment index may stall.
const indexTimeout = 5 * time.Second

// IndexPeers is an optional extension of [Peers]. Without it, every snapshot lists all
// journal segments.
type IndexPeers interface {
	// SegmentIndex calls [journal.Journal.ServeIndex] on another voter.
	SegmentIndex(ctx context.Context, shard uint32, voter string, request []byte) ([]byte, error)
}

// repairJournal fetches missing and corrupt journal segments until the replica stops.
func (m *machine) repairJournal() {
	if m.fuse.isBlown() {
		return
	}
	if err := m.cfg.Journal.Repair(m.stop, &otherVoters{machine: m}); err != nil {
		_ = m.die(fmt.Errorf("repair journal of shard %d: %w", m.cfg.Shard, err))
	}
}

// otherVoters is the journal's journal.SegmentSource. One goroutine uses it.
type otherVoters struct {
	machine *machine
	// attempts counts the downloads of recently requested segments.
	attempts map[uint64]int
}

// Segment starts each retry with a different voter, in case one has a corrupt copy.
func (o *otherVoters) Segment(ctx context.Context, ref journal.SegmentRef) (io.ReadCloser, error) {
	const remembered = 4096
	if o.attempts == nil || len(o.attempts) > remembered {
		o.attempts = map[uint64]int{}
	}
	cfg, voters := o.machine.cfg, o.ordered(o.attempts[ref.First])
	o.attempts[ref.First]++
	return cfg.Peers.Segment(ctx, cfg.Shard, voters, ref)
}

func (o *otherVoters) Index(ctx context.Context, request []byte) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		cfg := o.machine.cfg
		peers, ok := cfg.Peers.(IndexPeers)
		if !ok {
			return
		}
		for _, voter := range o.ordered(0) {
			call, cancel := stalls.WithTimeout(ctx, indexTimeout)
			response, err := peers.SegmentIndex(call, cfg.Shard, voter, request)
			cancel()
			if !yield(response, err) {
				return
			}
		}
	}
}

// ordered returns the other voters, rotated by attempt, with those that are down last.
func (o *otherVoters) ordered(attempt int) []string {
	cfg, voters := o.machine.cfg, o.machine.voters()
	var up, down []string
	for i := range voters {
		switch voter := voters[(i+attempt)%len(voters)]; {
		case voter == cfg.Node:
		case cfg.Up(voter):
			up = append(up, voter)
		default:
			down = append(down, voter)
		}
	}
	return slices.Concat(up, down)
}
