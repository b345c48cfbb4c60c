package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// haltFlags are the flags of the commands that halt and resume a game.
type haltFlags struct {
	reachFlags
	Game   string `arg:"" help:"The game." placeholder:"GAME"`
	Reason string `help:"Reason to record in the audit log." required:"" placeholder:"TEXT"`
}

type studioHalt struct{ haltFlags }

type studioResume struct {
	haltFlags
	LiftQuarantine bool `help:"Also let players have a module that has failed during a round."`
}

// haltReport is the --json output of studio halt and resume.
type haltReport struct {
	Schema int          `json:"schema"`
	Game   string       `json:"game"`
	Halted bool         `json:"halted"`
	Shards []uint32     `json:"shards"` // the shards that have confirmed the change, which are all
	Stops  []stopReport `json:"stops"`  // after resume, what still keeps a version from starting rounds
}

func (*studioHalt) Help() string {
	return `Requires the admin role. No brand gets new rounds of any version of the game, and open
rounds can still be finished. The halt lasts until edgereel studio resume, even if
another version is promoted. The game's studio can read the reason.

A halt does not need the registry. If an area is cut off, the command also calls that
area's voters. It fails with the effect unknown unless every shard has confirmed.

Example:
  edgereel studio halt comet-spins --reason "the bonus pays twice"`
}

func (*studioResume) Help() string {
	return `Requires the admin role. A shard quarantines a module that fails during a round, and a
game with a quarantine is resumed only with --lift-quarantine. Find the cause first,
because the module may fail again. Frozen rounds still need edgereel round resolve.

Examples:
  edgereel studio resume comet-spins --reason "1.1.1 corrects the bonus"
  edgereel studio resume comet-spins --lift-quarantine --reason "the node had a faulty disk"`
}

// Run halts a game.
func (h *studioHalt) Run(ctx context.Context, std *streams) error {
	c, token, err := h.dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	shards, err := setGame(ctx, c, token, &edgereelv1.SetGameRequest{Game: h.Game, Reason: h.Reason})
	if err != nil {
		return fmt.Errorf("halt %s: %w", h.Game, err)
	}
	return h.print(std, haltReport{Schema: 1, Game: h.Game, Halted: true, Shards: shards, Stops: []stopReport{}})
}

// Run resumes a game.
func (r *studioResume) Run(ctx context.Context, std *streams) error {
	c, token, err := r.dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	request := &edgereelv1.SetGameRequest{Game: r.Game, Enabled: true, Reason: r.Reason}
	if request.Seen, err = r.examine(ctx, std, c.Studio(token)); err != nil {
		return fmt.Errorf("resume %s: %w", r.Game, err)
	}
	shards, err := setGame(ctx, c, token, request)
	if err != nil {
		return fmt.Errorf("resume %s: %w", r.Game, err)
	}
	left := readStops(ctx, std, c.Studio(token), r.Game)
	return r.print(std, haltReport{Schema: 1, Game: r.Game, Shards: shards, Stops: left})
}

// examine returns the stops that the command may lift. It returns nil, which allows any, only with
// --lift-quarantine and if some cannot be read.
func (r *studioResume) examine(ctx context.Context, std *streams, s *client.Studio) (*edgereelv1.SeenGameStops, error) {
	found, err := s.GameStops(ctx, r.Game)
	if err != nil && client.CodeOf(err) != "unknown_procedure" { // a node of v0.9.0 lists no stops
		return nil, err
	}
	if err != nil || len(found.GetSilentShards()) > 0 {
		if r.LiftQuarantine {
			return nil, nil
		}
		return nil, errors.New("a shard cannot be reached or has not been upgraded, so it may have a quarantine: " +
			"try again later, or pass --lift-quarantine")
	}
	for _, stop := range newStopReports(found) {
		if stop.Kind == "quarantined" && !r.LiftQuarantine {
			return nil, fmt.Errorf("%s; pass --lift-quarantine if players may have that module again", stop)
		}
		fmt.Fprintln(std.err, stop)
	}
	return &edgereelv1.SeenGameStops{Stops: found.GetStops()}, nil
}

func (h *haltFlags) dial(ctx context.Context) (_ *admin.Client, token string, _ error) {
	if strings.TrimSpace(h.Reason) == "" {
		return nil, "", usage("--reason needs a text")
	}
	file, err := clusterfile.Open(h.Cluster)
	if err != nil {
		return nil, "", err
	}
	// The default budget leaves time to call each voter afterwards.
	c, err := dial(ctx, file, admin.Options{})
	return c, cmp.Or(file.StudioToken, file.OperatorToken), err
}

func (h *haltFlags) print(std *streams, r haltReport) error {
	if h.JSON {
		return printJSON(std.out, r)
	}
	state := "resumed"
	if r.Halted {
		state = "halted"
	}
	_, err := fmt.Fprintf(std.out, "%s is %s in %s\n", r.Game, state, admin.GroupNames(r.Shards))
	for _, stop := range r.Stops {
		fmt.Fprintln(std.out, stop)
	}
	return err
}

// setGame returns all shards once each has confirmed the request.
func setGame(
	ctx context.Context, c *admin.Client, token string, request *edgereelv1.SetGameRequest,
) (shards []uint32, _ error) {
	res, err := c.Operator(token).SetGame(ctx, request)
	if client.CodeOf(err) == "unknown_field" {
		return nil, errors.New("the node that was called has not been upgraded: try again when it has")
	}
	if call, ok := errors.AsType[*client.Error](err); ok && call.Effect != client.NotApplied {
		return setGameAtEachVoter(ctx, c, token, request, err)
	}
	for _, position := range res.GetPositions() {
		shards = append(shards, position.GetShard())
	}
	slices.Sort(shards)
	return shards, err
}

// setGameAtEachVoter reaches the shards of an area that is cut off. No single node can then confirm
// the request, so it combines what each of them reads afterwards.
func setGameAtEachVoter(
	ctx context.Context, c *admin.Client, token string, request *edgereelv1.SetGameRequest, failure error,
) ([]uint32, error) {
	views := make([]*edgereelv1.ListGameStopsResponse, len(c.Nodes))
	var calls sync.WaitGroup
	for i, n := range c.Nodes {
		if caller, err := c.Node(n.Name, token); err == nil && !n.Edge {
			calls.Go(func() {
				_ = caller.SetGame(ctx, request) // the stops show its effect
				views[i], _ = caller.GameStops(ctx, request.GetGame())
			})
		}
	}
	calls.Wait()
	confirmed := confirmedShards(views, request.GetEnabled())
	if len(confirmed) == 0 {
		return nil, failure
	}
	all := slices.Sorted(maps.Keys(confirmed))
	left := slices.DeleteFunc(slices.Clone(all), func(shard uint32) bool { return confirmed[shard] })
	if len(left) > 0 {
		return nil, &client.Error{
			Effect: client.Unknown, Code: "shards_left", Hint: "See edgereel cluster status, and repeat the command.",
			Err: fmt.Errorf("every shard has confirmed, except for %s", admin.GroupNames(left)),
		}
	}
	return all, nil
}

// confirmedShards reports for each shard whether a view shows it resumed, or else halted.
func confirmedShards(views []*edgereelv1.ListGameStopsResponse, resumed bool) map[uint32]bool {
	confirmed := map[uint32]bool{}
	for _, view := range views {
		for _, shard := range slices.Concat(view.GetShards(), view.GetSilentShards()) {
			stopped := slices.ContainsFunc(view.GetStops(), func(stop *edgereelv1.GameStop) bool {
				return slices.Contains(stop.GetShards(), shard) && (resumed || stop.GetKind() == "halted")
			})
			read := slices.Contains(view.GetShards(), shard)
			confirmed[shard] = confirmed[shard] || read && stopped != resumed
		}
	}
	return confirmed
}
