package catalog

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/wallet"
)

// MethodStops is the mesh call that returns the halts and quarantines of the shards a node leads.
const MethodStops = "game-stops"

// ListGameStops returns the halts and quarantines of the games that the caller may read. It does not
// wait for the registry, so it also works in an area that is cut off.
func (s *StudioService) ListGameStops(
	ctx context.Context, req *edgereelv1.ListGameStopsRequest,
) (*edgereelv1.ListGameStopsResponse, error) {
	state := s.Registry.State()
	visible := visibleStudios(ctx, state)
	res := s.Tallies.stops(ctx, req)
	res.Stops = slices.DeleteFunc(res.Stops, func(stop *edgereelv1.GameStop) bool {
		if g := state.Game(stop.GetGame()); g != nil {
			return !visible(g.Studio)
		}
		return !visible("")
	})
	return res, nil
}

// stops combines the stops of all shards.
func (ta *Tallies) stops(ctx context.Context, req *edgereelv1.ListGameStopsRequest) *edgereelv1.ListGameStopsResponse {
	all := &edgereelv1.ListGameStopsResponse{}
	local := func() *edgereelv1.ListGameStopsResponse { return ta.localStops(req.GetGame()) }
	for _, reply := range askAll(ctx, ta, MethodStops, req, local) {
		all.Shards = union(all.Shards, reply.GetShards())
		for _, stop := range reply.GetStops() {
			addStop(all, stop)
		}
	}
	for _, shard := range ta.Roster.Shards() {
		if !slices.Contains(all.Shards, shard.ID) {
			all.SilentShards = append(all.SilentShards, shard.ID)
		}
	}
	slices.SortFunc(all.Stops, func(a, b *edgereelv1.GameStop) int {
		return cmp.Or(
			cmp.Compare(a.GetGame(), b.GetGame()),
			cmp.Compare(a.GetVersion(), b.GetVersion()),
			slices.Compare(a.GetShards(), b.GetShards()),
		)
	})
	return all
}

// ServeStops handles a [MethodStops] call.
func (ta *Tallies) ServeStops(body []byte) ([]byte, error) {
	var req edgereelv1.ListGameStopsRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read a request for the stops of games: %w", err)
	}
	return proto.Marshal(ta.localStops(req.GetGame()))
}

// localStops reads the shards that this node leads. An empty game selects all games.
func (ta *Tallies) localStops(game string) *edgereelv1.ListGameStopsResponse {
	reply := &edgereelv1.ListGameStopsResponse{}
	for _, shard := range ta.Roster.Shards() {
		r := ta.Replicas.Get(shard.ID)
		if r == nil || !r.Group.Leads() {
			continue
		}
		var stops []wallet.Stop
		r.Group.View(func(sh *wallet.Shard) {
			if game == "" {
				stops = sh.Stops()
			} else {
				stops = sh.StopsOf(game)
			}
		})
		reply.Shards = append(reply.Shards, shard.ID)
		for _, stop := range stops {
			m := leader.StopMessage(stop)
			m.Shards = []uint32{shard.ID}
			addStop(reply, m)
		}
	}
	return reply
}

// addStop lists a stop once, with all the shards that have it.
func addStop(list *edgereelv1.ListGameStopsResponse, stop *edgereelv1.GameStop) {
	for _, known := range list.GetStops() {
		if leader.SameStop(known, stop) {
			known.Shards = union(known.Shards, stop.GetShards())
			return
		}
	}
	list.Stops = append(list.Stops, stop)
}

func union(a, b []uint32) []uint32 {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
