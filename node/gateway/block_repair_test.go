package gateway_test

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/testkit/oneshard"
)

// ledgerRouter routes calls to real leader services.
type ledgerRouter struct {
	slots    *router.SlotMap
	services map[uint32]*leader.Service
}

func (r *ledgerRouter) Slots() *router.SlotMap { return r.slots }

func (r *ledgerRouter) Call(ctx context.Context, shard router.Shard, _ string, call leader.Call, res proto.Message) error {
	served, err := r.services[shard.ID].Serve(ctx, call)
	if err == nil {
		proto.Merge(res, served)
	}
	return err
}

func TestBlockPlayer_RepairsAShardThatLostItsBlocks(t *testing.T) {
	ledgers := &ledgerRouter{services: map[uint32]*leader.Service{}}
	d := newDoor(t, func(cfg *gateway.Config) { ledgers.slots, cfg.Router, cfg.Burst = cfg.Router.Slots(), ledgers, 100 })
	first := oneshard.New(t)
	lead := func(id uint32, s *oneshard.Shard) {
		ledgers.services[id] = leader.New(leader.Config{
			Shard: id, Group: s, Journal: s, Directory: first.Directory, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
		})
	}
	lead(1, first)
	lead(2, oneshard.New(t))
	body := func(key, fields string) string {
		return `{"player":"ann","person":"ben","reason":"r","key":"` + key + `",` + fields + `}`
	}
	accept := func(procedure, request string, blocks int) {
		t.Helper()
		if status, text := d.post(t, procedure, d.operator(t), request); status != http.StatusOK || strings.Count(text, `"blockId"`) != blocks {
			t.Fatalf("%s returned %d %s, want %d blocks", request, status, text, blocks)
		}
	}
	accept("OperatorService/BlockPlayer", body("a", `"block_id":"self","self_exclusion":true`), 1)
	accept("OperatorService/BlockPlayer", body("b", `"block_id":"aml","freeze_money":true`), 2)

	deciding := ledgers.slots.Of(int(first.Directory.Lookup("acme", "ann", "")[0]))
	lead(deciding.ID, oneshard.New(t))
	accept("OperatorService/BlockPlayer", body("c", `"block_id":"court"`), 3)
	d.refuse(t, "OperatorService/UnblockPlayer", d.operator(t), body("d", `"block_id":"self"`), http.StatusBadRequest, "not_applied: self_excluded")
	accept("OperatorService/UnblockPlayer", body("e", `"block_id":"aml"`), 2)
	accept("ProtectionService/ListBlocks", `{"player":"ann"}`, 2)
}
