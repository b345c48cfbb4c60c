package leader

import (
	"context"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/playerid"
	"github.com/edgereel/edgereel/wallet"
)

// findPlayers is findPlayer for a list. The orders share Raft entries, and the reads one barrier.
func (s *Service) findPlayers(ctx context.Context, call *Call, req *edgereelv1.FindPlayersRequest) (proto.Message, error) {
	items := req.GetItems()
	lacksOrder := func(item *edgereelv1.FindPlayersRequest_Item) bool {
		return int(item.GetOrder()) > len(req.GetOrders())
	}
	if len(items) == 0 || len(items) > playerid.MaxBlocked || slices.ContainsFunc(items, lacksOrder) {
		return nil, refuse(wallet.CodeInvalid, "a list must have 1 to %d players, and their orders", playerid.MaxBlocked)
	}
	if i := slices.IndexFunc(items, func(item *edgereelv1.FindPlayersRequest_Item) bool { return item.GetOrder() == 0 }); i >= 0 {
		if _, err := s.findPlayer(ctx, call, &edgereelv1.FindPlayerRequest{Player: items[i].GetPlayer()}); err != nil {
			return nil, err
		}
	}
	found, errs := make([]*edgereelv1.FindPlayerResponse, len(items)), make([]error, len(items))
	var work sync.WaitGroup
	for i, item := range items {
		work.Go(func() {
			if item.GetOrder() != 0 {
				found[i], errs[i] = s.orderListed(ctx, *call, item, req.GetOrders()[item.GetOrder()-1])
			} else {
				found[i], errs[i] = s.playerEntries(ctx, call, item.GetPlayer())
			}
		})
	}
	work.Wait()
	res := &edgereelv1.FindPlayersResponse{Results: map[uint32]*edgereelv1.FindPlayerResponse{}}
	for i, err := range errs {
		if err == nil {
			res.Results[uint32(i)] = found[i]
		}
	}
	if len(res.GetResults()) == 0 {
		// The router needs the error to find a new leader. The gateway ignores its effect.
		return nil, errs[0]
	}
	return res, nil
}

func (s *Service) orderListed(ctx context.Context, call Call, item *edgereelv1.FindPlayersRequest_Item, shared *edgereelv1.PlayerOrder) (*edgereelv1.FindPlayerResponse, error) {
	order := proto.CloneOf(shared)
	order.Number = item.GetNumber()
	res, err := s.findPlayer(ctx, &call, &edgereelv1.FindPlayerRequest{Player: item.GetPlayer(), Order: order})
	found, _ := res.(*edgereelv1.FindPlayerResponse)
	if item.GetNumber() != 0 && found.GetBlocksNumber() <= item.GetNumber() {
		found = &edgereelv1.FindPlayerResponse{Wallets: found.GetWallets(), Currencies: found.GetCurrencies()}
	}
	return found, err
}
