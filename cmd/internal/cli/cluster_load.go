package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// loadReport is the load on one replica of a shard.
type loadReport struct {
	OperationsPerS uint32 `json:"operations_per_s"` // averaged over ten seconds
	Wallets        uint64 `json:"wallets"`
	JournalBytes   uint64 `json:"journal_bytes"` // on the node's disk
}

func newLoadReport(m *edgereelv1.ShardLoad) *loadReport {
	if m == nil {
		return nil
	}
	return &loadReport{m.GetOperationsPerSecond(), m.GetWallets(), m.GetJournalBytes()}
}

// columns returns the text of OPS/S, WALLETS and JOURNAL.
func (l *loadReport) columns() string {
	if l == nil {
		return "-\t-\t-"
	}
	return fmt.Sprintf("%d\t%d\t%.1f MiB", l.OperationsPerS, l.Wallets, float64(l.JournalBytes)/(1<<20))
}

// loadOn returns the load on a node's replica, or nil if it is not known.
func (r *statusReport) loadOn(node string, shard uint32) *loadReport {
	for _, n := range r.Nodes {
		for _, l := range n.Lag {
			if n.Node == node && l.Shard == shard {
				return l.Load
			}
		}
	}
	return nil
}

// loadColumns returns the text of LED/S and APPLIED/S.
func (r *statusReport) loadColumns(node string) string {
	var led, applied uint32
	known := false
	for _, s := range r.Shards {
		if load := r.loadOn(node, s.Shard); load != nil {
			known, applied = true, applied+load.OperationsPerS
			if s.Leader == node {
				led += load.OperationsPerS
			}
		}
	}
	if !known {
		return "-\t-"
	}
	return fmt.Sprintf("%d\t%d", led, applied)
}

// maxListedShards is how many shards fit into a column. The table of shards has the details.
const maxListedShards = 6

func shardList(shards []uint32, separator string) string {
	if len(shards) > maxListedShards {
		return fmt.Sprintf("%d shards", len(shards))
	}
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(shards), "[]"), " ", separator)
}

// movingReport is the progress of a running rebalance.
type movingReport struct {
	Moves     int    `json:"moves"`
	MovesDone int    `json:"moves_done"`
	Shard     uint32 `json:"shard"` // the group that is moving now; 0 is the release registry
	From      string `json:"from"`  // the node that loses its vote, or empty
	To        string `json:"to"`    // the node that gains a vote, or empty
	// WaitingFor is empty unless the move is known to wait for something.
	WaitingFor string `json:"waiting_for"`
}

// readMoving returns nil if no rebalance is running, or if the nodes cannot tell.
func readMoving(ctx context.Context, cluster *admin.Client) *movingReport {
	ctx, cancel := context.WithTimeout(ctx, admin.StatusTimeout)
	defer cancel()
	plan := cluster.Rebalance(ctx)
	if plan == nil {
		return nil
	}
	move := plan.GetMoves()[plan.GetMovesDone()]
	return &movingReport{len(plan.GetMoves()), int(plan.GetMovesDone()), move.GetShard(), move.GetFrom(), move.GetTo(), plan.GetWaitingFor()}
}

func (m *movingReport) printTo(out io.Writer) {
	fmt.Fprintf(out, "rebalance: %d of %d moves done; now %s", m.MovesDone, m.Moves, placement.GroupName(m.Shard))
	for _, part := range [][2]string{{" from ", m.From}, {" to ", m.To}, {": ", m.WaitingFor}} {
		if part[1] != "" {
			fmt.Fprint(out, part[0], part[1])
		}
	}
	fmt.Fprintln(out)
}

// completeShards sorts the shards, adds their load, and lists those that no node described.
func (r *statusReport) completeShards(view admin.View) {
	slices.SortFunc(r.Shards, func(a, b shardReport) int { return int(a.Shard) - int(b.Shard) })
	for i, s := range r.Shards {
		r.Shards[i].Load = r.loadOn(s.Leader, s.Shard)
	}
	r.UnseenShards = view.Unseen()
}
