package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/placement"
)

const (
	rebalancePlanned  = "planned"
	rebalanceRunning  = "running"
	rebalanceFinished = "finished"
	rebalanceCanceled = "canceled"
)

// rebalanceReport is the --json output of cluster rebalance.
type rebalanceReport struct {
	Schema int               `json:"schema"`
	State  string            `json:"state"` // planned, finished or canceled
	Plan   string            `json:"plan"`  // the ID for --plan-id
	Moves  []shardMoveReport `json:"moves"`
	Done   int               `json:"done"`  // the number of finished moves
	Hosts  []placedHost      `json:"hosts"` // the voters after the moves
	seq    uint64
	// setsAreas is true for a plan that changes the placement even without moves.
	setsAreas bool
}

// shardMoveReport is one step of a plan.
type shardMoveReport struct {
	Shard    uint32   `json:"shard"`     // 0 is the registry
	From     string   `json:"from"`      // the node that loses its vote, or empty
	To       string   `json:"to"`        // the node that gains a vote, or empty
	Home     string   `json:"home"`      // the new home region, or empty
	CreateOn []string `json:"create_on"` // the voters of a new shard
}

func (m shardMoveReport) String() string {
	return placement.Move{Shard: m.Shard, From: m.From, To: m.To, Home: m.Home, CreateOn: m.CreateOn}.String()
}

// placedHost lists what one voter holds.
type placedHost struct {
	Node       string   `json:"node"`
	Region     string   `json:"region"`
	Shards     []uint32 `json:"shards"`
	HomeShards []uint32 `json:"home_shards"` // those whose home is its region, which it normally leads
	Registry   bool     `json:"registry"`    // it votes in the registry
	Drained    bool     `json:"drained"`
	Area       string   `json:"area,omitempty"`
}

func newProgressReport(now *edgereelv1.GetPlacementResponse) *rebalanceReport {
	r := newRebalanceReport(rebalanceFinished, now.GetPlanId(), now.GetMoves(), now.GetPlacement())
	if r.Done = int(now.GetMovesDone()); r.Done < len(r.Moves) {
		r.State = rebalanceRunning
	} else if now.GetCanceled() {
		r.State = rebalanceCanceled
	}
	return r
}

func newRebalanceReport(state, plan string, moves []*edgereelv1.ShardMove, p *edgereelv1.Placement) *rebalanceReport {
	r := &rebalanceReport{Schema: 1, State: state, Plan: plan, Moves: []shardMoveReport{}, Hosts: []placedHost{}, seq: p.GetSeq()}
	for _, m := range moves {
		r.Moves = append(r.Moves, shardMoveReport{m.GetShard(), m.GetFrom(), m.GetTo(), m.GetHomeRegion(), notNil(m.GetCreateOn())})
	}
	for _, h := range p.GetHosts() {
		host := placedHost{h.GetNode(), h.GetRegion(), []uint32{}, []uint32{}, slices.Contains(p.GetRegistryVoters(), h.GetNode()), h.GetDrained(), h.GetArea()}
		for _, s := range p.GetShards() {
			if !slices.Contains(s.GetVoters(), host.Node) {
				continue
			}
			if host.Shards = append(host.Shards, s.GetShard()); s.GetHomeRegion() == host.Region {
				host.HomeShards = append(host.HomeShards, s.GetShard())
			}
		}
		r.Hosts = append(r.Hosts, host)
	}
	return r
}

func (r *rebalanceReport) printMoves(out io.Writer) {
	for i, m := range r.Moves {
		fmt.Fprintf(out, "%3d. %s\n", i+1, m)
	}
}

func (r *rebalanceReport) print(out io.Writer) error {
	summary := fmt.Sprintf("The rebalance is %s. Moves made: %d.", r.State, r.Done)
	switch {
	case len(r.Moves) == 0 && r.State != rebalanceCanceled && !r.setsAreas:
		summary = "There is nothing to move."
	case r.State == rebalancePlanned:
		r.printMoves(out)
		fmt.Fprintln(out, "\nAfter these moves:")
		summary = "Nothing was changed. To start, repeat the command with --yes --plan-id " + r.Plan
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tREGION\tSHARDS\tHOME_SHARDS\tREGISTRY")
	var drained, empty []string
	for _, h := range r.Hosts {
		if h.Drained {
			drained = append(drained, h.Node)
		}
		role := "copy"
		if h.Registry {
			role = "voter"
		} else if h.Drained && len(h.Shards) == 0 && r.State != rebalancePlanned {
			empty = append(empty, h.Node)
		}
		fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%s\n", h.Node, inArea(h.Region, h.Area), len(h.Shards), len(h.HomeShards), role)
	}
	if len(drained) > 0 && r.State != rebalanceFinished {
		fmt.Fprintf(table, "\nPlans keep shards off drained voters until you name them with --undrain: %s\n", strings.Join(drained, ", "))
	}
	fmt.Fprintf(table, "\n%s\n", summary)
	if len(empty) > 0 {
		fmt.Fprintf(table, "Drained, and ready for edgereel cluster revoke node: %s\n", strings.Join(empty, ", "))
	}
	return table.Flush()
}

// inArea returns the text of a REGION column.
func inArea(region, area string) string {
	if area == "" {
		return region
	}
	return area + "/" + region
}
