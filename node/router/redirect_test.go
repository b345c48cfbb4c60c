package router_test

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/router"
)

func TestRedirect_StatesTheEffectOfEarlierAttempts(t *testing.T) {
	for name, tc := range map[string]struct {
		turns  []turn
		code   string
		effect edgereelv1.Effect
	}{
		"no attempt":        {nil, "not_here", retryable},
		"a refused attempt": {[]turn{fails(retryable, "not_leader", "")}, "not_here", retryable},
		"a lost response":   {[]turn{silent, fails(retryable, "not_leader", "")}, "unresolved", unknown},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				slots, err := router.NewSlotMap(shards(1))
				if err != nil {
					t.Fatal(err)
				}
				m, voters := &mesh{}, []string{"a", "b", "c"}
				var attempts atomic.Int64 // a waiting attempt calls CutOff from another goroutine
				for _, next := range tc.turns {
					m.turns = append(m.turns, func(ctx context.Context) (*edgereelv1.ForwardedReply, error) {
						attempts.Add(1)
						return next(ctx)
					})
				}
				r := router.New(router.Config{
					Node: "far", Slots: slots, Mesh: m, Logger: slog.New(slog.DiscardHandler),
					CutOff: func(uint32) (string, []string) {
						if int(attempts.Load()) < len(tc.turns) {
							return "", nil
						}
						return "ap", voters
					},
				})
				_, err = deposit(t.Context(), r)
				d := api.DetailOf(err)
				if d.GetCode() != tc.code || d.GetEffect() != tc.effect || !slices.Equal(d.GetNodes(), voters) || len(m.asked) != len(tc.turns) {
					t.Errorf("got %v with the nodes %q, after asking %q", err, d.GetNodes(), m.asked)
				}
			})
		})
	}
}
