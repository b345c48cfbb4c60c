package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// clusterRebalance is `edgereel cluster rebalance`.
type clusterRebalance struct {
	reachFlags
	personFlags
	Yes       bool              `help:"Carry out the plan." xor:"action"`
	DryRun    bool              `help:"Only print the plan, or the progress of a running one. Without --yes or --cancel, nothing changes either." xor:"action"`
	Cancel    bool              `help:"Stop the rebalance that is in progress." xor:"action"`
	Plan      string            `help:"With --yes, refuse any plan but the one with this ID." placeholder:"ID" name:"plan-id"`
	Drain     []string          `help:"Move all votes and data off these voters, and give them no more. To move only leadership, use cluster drain." placeholder:"NODE"`
	Undrain   []string          `help:"Let these drained voters hold shards again." placeholder:"NODE"`
	Home      map[uint32]string `help:"Change a shard's home region." mapsep:"," placeholder:"SHARD=REGION"`
	AddShards map[string]uint8  `help:"Add shards for new wallets of a home region." mapsep:"," placeholder:"REGION=COUNT"`
	Area      map[string]string `help:"Put regions into an area, for good. Repeatable." mapsep:"none" placeholder:"NAME=REGION,..."`
	Replicas  uint32            `help:"Voters per shard, 3 or 5 (default: as now)." placeholder:"N"`
	Pause     time.Duration     `help:"Pause between two shards, at most 1h." default:"5s" placeholder:"DURATION"`
	Within    time.Duration     `help:"Stop waiting after this time. The moves continue." default:"24h" placeholder:"DURATION" name:"timeout"`
}

func (*clusterRebalance) Help() string {
	return `Prints a plan that spreads the shards and their leaders evenly over the voters of
each region. With --yes, the cluster then moves one replica at a time while players
play. To add voters first, use edgereel cluster invite --empty. A shard whose home is
in an area keeps all its voters there.

The moves continue if this command or a node stops. Run the command again to follow
them. See docs/operate/members.md.

Exit codes: 0 planned, finished or stopped by --cancel, 1 rejected, canceled by
someone else or timed out, 2 usage.

Examples:
  edgereel cluster rebalance --dry-run
  edgereel cluster rebalance --yes --pause 1m
  edgereel cluster rebalance --drain eu-west-2,us-east-2,ap-south-2 --yes
  edgereel cluster rebalance --add-shards sa-east=2 --home 4=sa-east --json
  edgereel cluster rebalance --area ap=ap-south,ap-east,ap-north --add-shards ap-south=4`
}

func (c *clusterRebalance) goal() (goal *edgereelv1.RebalanceGoal, given bool) {
	goal = &edgereelv1.RebalanceGoal{Drain: c.Drain, Undrain: c.Undrain, Replicas: c.Replicas}
	for _, shard := range slices.Sorted(maps.Keys(c.Home)) {
		goal.Homes = append(goal.Homes, &edgereelv1.ShardHome{Shard: shard, Region: c.Home[shard]})
	}
	for _, region := range slices.Sorted(maps.Keys(c.AddShards)) {
		goal.AddShards = append(goal.AddShards, slices.Repeat([]string{region}, int(c.AddShards[region]))...)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Area)) {
		regions := strings.FieldsFunc(c.Area[name], func(r rune) bool { return r == ',' || r == ' ' })
		goal.Areas = append(goal.Areas, &edgereelv1.Area{Name: name, Regions: regions})
	}
	return goal, len(c.Drain)+len(c.Undrain)+len(c.Home)+len(c.AddShards)+len(c.Area) > 0 || c.Replicas != 0
}

// Run plans, starts, follows or cancels a rebalance.
func (c *clusterRebalance) Run(ctx context.Context, std *streams) (err error) {
	switch _, given := c.goal(); {
	case c.Pause < 0 || c.Pause > time.Hour:
		return usage("--pause %s is not between 0s and 1h", c.Pause)
	case c.Cancel && given:
		return usage("--cancel takes no goal: cancel first, and then make a new plan")
	case c.Plan != "" && !c.Yes:
		return usage("--plan-id needs --yes")
	}
	if c.Person, err = personOf(c.Person); err != nil {
		return err
	}
	return c.within(ctx, std, c.Within, func(ctx context.Context, h *admin.Client) error {
		report, err := c.start(ctx, h)
		if err == nil && report.State == rebalanceRunning && !c.DryRun {
			report, err = c.follow(ctx, h, report)
		}
		switch {
		case err != nil:
			return err
		case c.JSON:
			return printJSON(std.out, report)
		}
		return report.print(std.out)
	})
}

// start makes the calls that do not wait for moves.
func (c *clusterRebalance) start(ctx context.Context, h *admin.Client) (*rebalanceReport, error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	now, err := admin.Ask(ctx, h, (*client.NodeCaller).GetPlacement, &edgereelv1.GetPlacementRequest{})
	if err != nil {
		return nil, withRebalanceHint(err)
	}
	report := newProgressReport(now)
	goal, given := c.goal()
	switch running := report.State == rebalanceRunning; {
	case c.Cancel:
		_, err = admin.Ask(ctx, h, (*client.NodeCaller).CancelRebalance, &edgereelv1.CancelRebalanceRequest{Person: c.Person, Reason: c.Reason})
		return report, err
	case c.DryRun && running && !given:
		return report, nil
	case c.Plan != "" && c.Plan == report.Plan, running && !given && c.Plan == "":
		report.State = rebalanceRunning
		return report, nil
	}
	plan, err := admin.Ask(ctx, h, (*client.NodeCaller).PlanRebalance, &edgereelv1.PlanRebalanceRequest{Goal: goal})
	if err != nil {
		return nil, err
	}
	report = newRebalanceReport(rebalancePlanned, plan.GetPlanId(), plan.GetMoves(), plan.GetAfter())
	for _, region := range formerHomes(plan) {
		h.Tell("warning: no shard will have its home in %s, so OpenWallet will refuse that home_region for new wallets", region)
	}
	report.setsAreas = len(c.Area) > 0
	if splitsDirectories(plan) {
		h.Tell("warning: the existing brands keep their player directory on shards in several areas, so their launches, new wallets and blocks will need all of those areas")
	}
	switch {
	case !c.Yes:
		return report, nil
	case c.Plan != "" && c.Plan != report.Plan:
		return nil, fmt.Errorf("nothing was moved: the plan is now %s instead of %s, so review it again", report.Plan, c.Plan)
	}
	report.State = rebalanceRunning
	report.printMoves(h.Progress())
	_, err = admin.Ask(ctx, h, (*client.NodeCaller).Rebalance, &edgereelv1.RebalanceRequest{
		Goal: goal, PlanId: report.Plan, PauseMs: c.Pause.Milliseconds(), Person: c.Person, Reason: c.Reason,
	})
	return report, err
}

// withRebalanceHint replaces the hint of a rejected GetPlacement call with what the whole
// command needs.
func withRebalanceHint(err error) error {
	if call, ok := errors.AsType[*client.Error](err); ok && call.Code == "wrong_role" {
		call.Hint = "Planning, starting or canceling a rebalance needs the admin role."
	}
	return err
}

// follow prints the progress of a plan until it ends.
func (c *clusterRebalance) follow(ctx context.Context, h *admin.Client, started *rebalanceReport) (report *rebalanceReport, err error) {
	err = h.Until(ctx, func(n *client.NodeCaller) (bool, error) {
		now, err := n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{})
		if err != nil {
			return false, err
		}
		report = newProgressReport(now)
		switch {
		case report.Plan != started.Plan && now.GetPlacement().GetSeq() <= started.seq:
			return false, errors.New("the node has not learned of the plan yet")
		case report.State != rebalanceRunning || report.Plan != started.Plan:
			return true, nil
		case now.GetWaitingFor() == "":
			h.Tell("%d/%d %s", report.Done+1, len(report.Moves), report.Moves[report.Done])
		default:
			h.Tell("%d/%d %s: %s", report.Done+1, len(report.Moves), report.Moves[report.Done], now.GetWaitingFor())
		}
		return false, nil
	})
	if late, ok := errors.AsType[*admin.TimeoutError](err); ok { // it advises repeating the command, but a goal would be refused now
		err = cmp.Or(late.Last, errors.New("stopped waiting"))
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("the moves continue, and `edgereel cluster rebalance` follows them: %w", err)
	case report.Plan != started.Plan:
		return nil, fmt.Errorf("plan %s has ended and another has started: see `edgereel cluster audit-log`", started.Plan)
	case report.State == rebalanceCanceled && !c.Cancel:
		return nil, fmt.Errorf("the rebalance was canceled after %d moves, by --cancel or by another change of voters: make a new plan", report.Done)
	}
	return report, nil
}

// formerHomes returns the regions that a plan leaves without a shard.
func formerHomes(plan *edgereelv1.PlanRebalanceResponse) []string {
	homes := map[string]bool{}
	for _, s := range plan.GetBefore().GetShards() {
		homes[s.GetHomeRegion()] = true
	}
	for _, s := range plan.GetAfter().GetShards() {
		delete(homes, s.GetHomeRegion())
	}
	return slices.Sorted(maps.Keys(homes))
}

// splitsDirectories reports whether a plan moves shards that had no area into areas, and not all of
// them into the same one.
func splitsDirectories(plan *edgereelv1.PlanRebalanceResponse) bool {
	areaOf := func(p *edgereelv1.Placement, shard int) string {
		for _, h := range p.GetHosts() {
			if h.GetRegion() == p.GetShards()[shard].GetHomeRegion() {
				return h.GetArea()
			}
		}
		return ""
	}
	moves, areas := false, map[string]bool{}
	for i := range plan.GetBefore().GetShards() { // added shards come last
		after := areaOf(plan.GetAfter(), i)
		moves, areas[after] = moves || after != areaOf(plan.GetBefore(), i), true
	}
	return moves && len(areas) > 1
}
