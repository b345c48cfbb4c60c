package gateway

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/playerid"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/router"
)

const (
	// maxLists bounds the lists in flight, because the other limits count a list as one call.
	maxLists = 32
	// batchDelay is how long a request to a shard waits for those of the list's other players.
	batchDelay = 10 * time.Millisecond
)

// blockList takes each player through the same steps as a single block. Only the messages to the
// directory are shared.
func (o *operators) blockList(ctx context.Context, req *edgereelv1.BlockPlayerRequest) (*edgereelv1.BlockPlayerResponse, error) {
	players := req.GetPlayers()
	if req.GetPlayer() != "" || len(players) > playerid.MaxBlocked {
		return nil, invalid("set either player, or players with at most %d ids", playerid.MaxBlocked)
	}
	ticket, refusal := o.limits.lists.Enter(maxLists, admitted(ctx).principal.GetOperator(), "", consensus.PriorityLow)
	if refusal != nil {
		return nil, api.RefuseFor(refusal.RetryAfter, "overloaded", "this node is blocking too many lists of players at once")
	}
	defer o.limits.lists.Leave(ticket)
	b, err := o.newBlocker(ctx)
	if err != nil {
		return nil, err
	}
	b.directory = &directoryBatcher{shardCaller: b.directory, open: map[uint32]*directoryBatch{}}
	blocked, errs := make([]*edgereelv1.BlockPlayerResponse, len(players)), make([]error, len(players))
	var work sync.WaitGroup
	for i, player := range players {
		work.Go(func() { blocked[i], errs[i] = b.block(ctx, player, req) })
	}
	work.Wait()
	res := &edgereelv1.BlockPlayerResponse{}
	for i, player := range players {
		if errs[i] != nil {
			res.UnconfirmedPlayers = append(res.UnconfirmedPlayers, player)
		} else if len(blocked[i].GetWallets()) == 0 {
			res.PlayersWithoutWallet = append(res.PlayersWithoutWallet, player)
		}
	}
	return res, nil
}

// directoryBatcher combines the FindPlayerRequests of one public call.
type directoryBatcher struct {
	shardCaller

	mu sync.Mutex
	// open holds each shard's batch that has not been sent.
	open map[uint32]*directoryBatch
}

type directoryBatch struct {
	requests []*edgereelv1.FindPlayerRequest
	// results is set before done is closed.
	results map[uint32]*edgereelv1.FindPlayerResponse
	done    chan struct{}
}

func (d *directoryBatcher) routeTo(ctx context.Context, shard router.Shard, req, res proto.Message) error {
	batch, index := d.join(shard.ID, req.(*edgereelv1.FindPlayerRequest))
	if index == 0 {
		d.send(ctx, shard, batch)
	}
	<-batch.done
	found, ok := batch.results[index]
	if !ok {
		return api.CodeFor("deadline", edgereelv1.Effect_EFFECT_UNKNOWN).Errorf("shard %d did not confirm the request", shard.ID)
	}
	proto.Merge(res, found)
	return nil
}

func (d *directoryBatcher) join(shard uint32, req *edgereelv1.FindPlayerRequest) (batch *directoryBatch, index uint32) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if batch = d.open[shard]; batch == nil {
		batch = &directoryBatch{done: make(chan struct{})}
		d.open[shard] = batch
	}
	batch.requests = append(batch.requests, req)
	return batch, uint32(len(batch.requests) - 1)
}

// send leaves a batch without results if it fails. The caller learns the cause by repeating the
// block of one player.
func (d *directoryBatcher) send(ctx context.Context, shard router.Shard, batch *directoryBatch) {
	defer close(batch.done)
	inTime := wait.For(ctx, batchDelay)
	d.mu.Lock()
	delete(d.open, shard.ID)
	d.mu.Unlock()
	if res := new(edgereelv1.FindPlayersResponse); inTime && d.shardCaller.routeTo(ctx, shard, combine(batch.requests), res) == nil {
		batch.results = res.GetResults()
	}
}

// combine sends equal orders once, because an order is much longer than a player's ID.
func combine(requests []*edgereelv1.FindPlayerRequest) *edgereelv1.FindPlayersRequest {
	all := &edgereelv1.FindPlayersRequest{}
	for _, req := range requests {
		item := &edgereelv1.FindPlayersRequest_Item{Player: req.GetPlayer(), Number: req.GetOrder().GetNumber()}
		if req.GetOrder() != nil {
			order := proto.CloneOf(req.GetOrder())
			order.Number = 0
			i := slices.IndexFunc(all.GetOrders(), func(other *edgereelv1.PlayerOrder) bool { return proto.Equal(order, other) })
			if i < 0 {
				i, all.Orders = len(all.GetOrders()), append(all.Orders, order)
			}
			item.Order = uint32(i + 1)
		}
		all.Items = append(all.Items, item)
	}
	return all
}
