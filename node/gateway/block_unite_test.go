package gateway_test

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// blockedPlayer is ann, who has one wallet in a cluster of two real shards.
type blockedPlayer struct {
	ledgerRouter

	t      *testing.T
	post   func(procedure, fields string) (int, string)
	shards map[uint32]*oneshard.Shard
	wallet wallet.ID
	// before, if set, sees each request first.
	before func(proto.Message)
}

func (p *blockedPlayer) Call(ctx context.Context, shard router.Shard, procedure string, call leader.Call, res proto.Message) error {
	if call.Request = proto.Clone(call.Request); p.before != nil {
		p.before(call.Request)
	}
	return p.ledgerRouter.Call(ctx, shard, procedure, call, res)
}

func newBlockedPlayer(t *testing.T) *blockedPlayer {
	t.Helper()
	p := &blockedPlayer{t: t, shards: map[uint32]*oneshard.Shard{1: oneshard.New(t), 2: oneshard.New(t)}}
	d := newDoor(t, func(cfg *gateway.Config) { p.slots, cfg.Router, cfg.Burst = cfg.Router.Slots(), p, 100 })
	p.services = map[uint32]*leader.Service{}
	keys := p.shards[1].Directory
	for id, s := range p.shards {
		p.services[id] = leader.New(leader.Config{Shard: id, Group: s, Journal: s, Directory: keys, Now: time.Now, Logger: slog.New(slog.DiscardHandler)})
	}
	p.post = func(procedure, fields string) (int, string) {
		return d.post(t, "OperatorService/"+procedure, d.operator(t), `{"person":"ben","reason":"r",`+fields+`}`)
	}
	p.wallet = wallet.ID{7}
	lookup := wallet.Hash(keys.Lookup("acme", "ann", "EUR"))
	p.apply(int(lookup[0]), &wallet.Claim{Operator: "acme", Currency: "EUR", Lookup: lookup, Wallet: p.wallet})
	p.apply(p.wallet.Slot(), &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: p.wallet})
	return p
}

func (p *blockedPlayer) apply(slot int, op wallet.Op) {
	p.t.Helper()
	if res, err := p.shards[p.slots.Of(slot).ID].Apply(op); err != nil || res.Refusal() != nil {
		p.t.Fatalf("%+v: %v", res, err)
	}
}

func (p *blockedPlayer) inWallet() (state wallet.BlockState) {
	p.shards[p.slots.Of(p.wallet.Slot()).ID].View(func(sh *wallet.Shard) { state, _ = sh.WalletBlock(p.wallet) })
	return state
}

// runAhead gives only the wallet a freeze, under a number of an epoch that the directory has lost.
func (p *blockedPlayer) runAhead() {
	list := append(p.inWallet().Records, wallet.BlockRecord{ID: "lost", NeedsID: true, Blocked: wallet.BlockedPlay | wallet.BlockedWithdraw})
	p.apply(p.wallet.Slot(), &wallet.Block{Meta: wallet.Meta{Reason: "r"}, Wallet: p.wallet, Key: "lost", Person: "ben", Number: wallet.OrderNumber(2, 50), Copy: &list})
}

// want makes a call, after which the wallet and both directories must have these blocks.
func (p *blockedPlayer) want(procedure, fields string, ids ...string) {
	p.t.Helper()
	if status, text := p.post(procedure, fields); status != http.StatusOK || strings.Contains(text, `"unconfirmedPlayers":["`) {
		p.t.Errorf("%s returned %d %s", fields, status, text)
	}
	states := []wallet.BlockState{p.inWallet()}
	for _, s := range p.shards {
		s.View(func(sh *wallet.Shard) {
			state, _ := sh.PlayerBlock(p.shards[1].Directory.Lookup("acme", "ann", ""))
			states = append(states, state)
		})
	}
	for i, state := range states {
		var got []string
		for _, b := range state.Records {
			got = append(got, b.ID)
		}
		if slices.Sort(got); !slices.Equal(got, ids) {
			p.t.Errorf("after %s, copy %d has the blocks %q, want %q", fields, i, got, ids)
		}
	}
}

func TestBlockPlayer_ReachesAWalletThatIsAhead(t *testing.T) {
	for _, who := range []string{`"player":"ann"`, `"players":["ann"]`} {
		p := newBlockedPlayer(t)
		p.runAhead()
		p.want("BlockPlayer", who+`,"key":"a","block_id":"self","self_exclusion":true`, "lost", "self")
		p.want("UnblockPlayer", `"player":"ann","key":"b","block_id":"lost"`, "self")
	}
}

func TestUnblockPlayer_ReachesAWalletThatIsAhead(t *testing.T) {
	p := newBlockedPlayer(t)
	p.want("BlockPlayer", `"player":"ann","key":"a","block_id":"check"`, "check")
	p.runAhead()
	p.want("UnblockPlayer", `"player":"ann","key":"b","block_id":"check"`, "lost")
}

// overtake runs a call just before the first request that matches.
func (p *blockedPlayer) overtake(matches func(proto.Message) bool, procedure, fields string) {
	var done atomic.Bool
	p.before = func(req proto.Message) {
		if matches(req) && done.CompareAndSwap(false, true) {
			if status, text := p.post(procedure, fields); status != http.StatusOK {
				p.t.Errorf("%s returned %d %s", fields, status, text)
			}
		}
	}
}

func TestBlockPlayer_ALaterUnblockWins(t *testing.T) {
	toWallet := func(req proto.Message) bool { _, ok := req.(*edgereelv1.BlockWalletRequest); return ok }
	p := newBlockedPlayer(t)
	p.overtake(toWallet, "UnblockPlayer", `"player":"ann","key":"b","block_id":"check"`)
	p.want("BlockPlayer", `"player":"ann","key":"a","block_id":"check"`)

	unites := func(req proto.Message) bool {
		find, _ := req.(*edgereelv1.FindPlayerRequest)
		return find.GetUnite() != nil
	}
	p.runAhead()
	p.overtake(unites, "UnblockPlayer", `"player":"ann","key":"d","block_id":"again"`)
	p.want("BlockPlayer", `"player":"ann","key":"c","block_id":"again"`, "lost")
}

// A leader of v0.8.0 ignores the request to unite the lists.
func TestBlockPlayer_FailsUntilTheWalletHasTheBlock(t *testing.T) {
	p := newBlockedPlayer(t)
	p.runAhead()
	p.before = func(req proto.Message) {
		if find, ok := req.(*edgereelv1.FindPlayerRequest); ok {
			find.Unite = nil
		}
	}
	const request = `"player":"ann","key":"a","block_id":"check"`
	if _, text := p.post("BlockPlayer", request); !strings.Contains(text, "shards_left") {
		t.Errorf("got %s, want shards_left", text)
	}
	p.before = nil
	p.want("BlockPlayer", request, "check", "lost")
}
