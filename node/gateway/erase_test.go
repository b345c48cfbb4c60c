package gateway_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// erasing is a gateway in front of two shards.
type erasing struct {
	ledgerRouter
	*door

	t       *testing.T
	ledgers []*oneshard.Shard
	// before runs before each call to a shard, and can fail it.
	before func(procedure string) error
}

func newErasing(t *testing.T) *erasing {
	e := &erasing{t: t, ledgers: []*oneshard.Shard{oneshard.New(t), oneshard.New(t)}}
	e.door = newDoor(t, func(cfg *gateway.Config) {
		e.slots, cfg.Router, cfg.Burst, cfg.Brands = cfg.Router.Slots(), e, 1e6, &brands.Store{Registry: emptyRegistry{}}
	})
	e.services = map[uint32]*leader.Service{}
	for i, s := range e.ledgers {
		e.services[uint32(i+1)] = leader.New(leader.Config{
			Group: s, Journal: s, Directory: e.ledgers[0].Directory, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
			CallWallet: func(ctx context.Context, id wallet.ID, call leader.Call, res proto.Message) error {
				return e.Call(ctx, e.slots.Of(id.Slot()), leader.ProcedureOf(call.Request), call, res)
			},
		})
	}
	return e
}

func (e *erasing) Call(ctx context.Context, shard router.Shard, procedure string, call leader.Call, res proto.Message) error {
	if e.before != nil {
		if err := e.before(procedure); err != nil {
			return err
		}
	}
	return e.ledgerRouter.Call(ctx, shard, procedure, call, res)
}

func (e *erasing) shardOf(slot byte) *oneshard.Shard { return e.ledgers[e.slots.Of(int(slot)).ID-1] }

func (e *erasing) apply(slot byte, op wallet.Op) {
	e.t.Helper()
	if _, err := e.shardOf(slot).Apply(op); err != nil {
		e.t.Fatal(err)
	}
}

// register gives a player a wallet in each shard, and a third that is only claimed.
func (e *erasing) register(player string, number byte) (claims []*wallet.Claim) {
	for i, currency := range []string{"EUR", "USD", "GBP"} {
		c := &wallet.Claim{Operator: "acme", Currency: currency, Wallet: wallet.ID{byte(i) * 128, byte(i), number, 1}, Lookup: e.ledgers[0].Directory.Lookup("acme", player, currency)}
		if e.apply(c.Lookup[0], c); i < 2 {
			e.apply(c.Wallet[0], &wallet.OpenWallet{Operator: "acme", Currency: currency, Wallet: c.Wallet})
		}
		claims = append(claims, c)
	}
	return claims
}

func (e *erasing) erase(player string) (int, string) {
	return e.post(e.t, "ProtectionService/ErasePlayer", e.operator(e.t), fmt.Sprintf(`{"player":%q,"approver":"ben"}`, player))
}

// progress counts a player's closed wallets and deleted claims.
func (e *erasing) progress(claims []*wallet.Claim) (closed, unlinked int) {
	for _, c := range claims {
		e.shardOf(c.Wallet[0]).View(func(sh *wallet.Shard) {
			if sh.Closed(c.Wallet) {
				closed++
			}
		})
		e.shardOf(c.Lookup[0]).View(func(sh *wallet.Shard) {
			if _, ok := sh.Claimed(c.Lookup); !ok {
				unlinked++
			}
		})
	}
	return closed, unlinked
}

func (e *erasing) stores(text string) bool {
	return slices.ContainsFunc(e.ledgers, func(s *oneshard.Shard) (found bool) {
		s.View(func(sh *wallet.Shard) { found = bytes.Contains(sh.Snapshot(), []byte(text)) })
		return found
	})
}

func TestErasePlayer_ResumesAfterEveryStep(t *testing.T) {
	e := newErasing(t)
	for allowed := range int32(100) {
		player := fmt.Sprint("player-", allowed)
		e.before = nil
		if status, text := e.post(t, "OperatorService/BlockPlayer", e.operator(t), `{"player":"`+player+`","person":"ben","reason":"gambling debts","key":"k","self_exclusion":true}`); status != http.StatusOK {
			t.Fatal(text)
		}
		claims := e.register(player, byte(allowed))
		var calls atomic.Int32
		e.before = func(string) error {
			if calls.Add(1) > allowed {
				return api.Refuse("unavailable", "the shard is down")
			}
			return nil
		}
		first, text := e.erase(player)
		if closed, unlinked := e.progress(claims); unlinked > 0 && (closed < 3 || e.stores("gambling")) || closed > 0 && strings.Contains(text, "not_applied") {
			t.Fatalf("after %d calls, %d wallets are closed and %d unlinked: %s", allowed, closed, unlinked, text)
		}
		e.before = nil
		status, text := e.erase(player)
		if closed, unlinked := e.progress(claims); status != http.StatusOK || closed != 3 || unlinked != 3 || e.stores("gambling") || !strings.Contains(text, `"selfExclusion":true`) {
			t.Fatalf("a retry after %d calls leaves %d wallets closed and %d unlinked: %s", allowed, closed, unlinked, text)
		}
		if first == http.StatusOK {
			t.Logf("an erasure takes %d calls", allowed)
			return
		}
	}
	t.Error("no erasure was completed in one call")
}

func TestErasePlayer_KeepsTheLinkToADepositThatOvertakesIt(t *testing.T) {
	e := newErasing(t)
	claims := e.register("ann", 1)
	cash := wallet.Cash{Operator: "acme", Wallet: claims[1].Wallet, TransactionID: "late", AmountMinor: 5, Currency: "USD"}
	closes := 0
	e.before = func(procedure string) error {
		if procedure == "CloseWallet" {
			if closes++; closes == 5 { // the checks take four calls, because one wallet must be opened
				e.apply(cash.Wallet[0], &wallet.Deposit{Cash: cash})
			}
		}
		return nil
	}
	for _, want := range []string{"unknown: shards_left", "not_applied: wallet_in_use"} {
		_, text := e.erase("ann")
		if _, unlinked := e.progress(claims); unlinked != 0 || !strings.Contains(text, want) {
			t.Fatalf("%d wallets are unlinked: %s", unlinked, text)
		}
	}
	cash.TransactionID = "out"
	e.apply(cash.Wallet[0], &wallet.Withdraw{Cash: cash})
	status, text := e.erase("ann")
	if closed, unlinked := e.progress(claims); status != http.StatusOK || closed != 3 || unlinked != 3 {
		t.Errorf("%d wallets are closed and %d unlinked: %s", closed, unlinked, text)
	}
}
