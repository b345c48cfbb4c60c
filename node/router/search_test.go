package router_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/router"
)

// newEdge routes without a replica. Of the voters b is the healthiest, then a, then c.
func newEdge(t *testing.T, m *mesh, gossip *string) *router.Router {
	t.Helper()
	slots, err := router.NewSlotMap(shards(1))
	if err != nil {
		t.Fatal(err)
	}
	return router.New(router.Config{
		Node: "edge", Slots: slots, Mesh: m, Logger: slog.New(slog.DiscardHandler),
		Hint:   func(uint32) string { return *gossip },
		Voters: func(uint32, []string) []string { return []string{"b", "a", "c"} },
	})
}

// TestSearch_NoDetour: each node that is asked for nothing costs a round trip to its region,
// and one that is silent makes the effect of the call unknown.
func TestSearch_NoDetour(t *testing.T) {
	says := func(code, leader string) turn { return fails(retryable, code, leader) }
	for name, tc := range map[string]struct {
		gossip string
		turns  []turn
		asked  string
	}{
		"a leader that gives way is waited for": {"c", []turn{says("draining", "c"), says("draining", "c"), says("not_leader", "a"), answered}, "c c c a"},
		"a new leader is waited for":            {"c", []turn{says("not_leader", "a"), says("not_ready", "a"), answered}, "c a a"},
		"a voter that has won since":            {"", []turn{says("not_leader", ""), says("not_leader", "b"), answered}, "b a b"},
		"a stopped replica that names itself":   {"c", []turn{says("unavailable", "c"), answered}, "c b"},
		"a leader that commits nothing":         {"c", []turn{fails(unknown, "deadline", "c"), answered}, "c b"},
		"a named node that has fallen silent":   {"c", []turn{says("draining", "c"), silent, says("not_leader", "c"), answered}, "c c b a"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := &mesh{turns: tc.turns}
				if _, err := deposit(t.Context(), newEdge(t, m, &tc.gossip)); err != nil {
					t.Fatal(err)
				}
				if got := strings.Join(m.asked, " "); got != tc.asked {
					t.Errorf("asked %s, want %s", got, tc.asked)
				}
			})
		})
	}
}

// nodes answers each call by the turn of the node that is asked.
type nodes map[string]turn

func (n nodes) Call(ctx context.Context, node, method string, body []byte) ([]byte, error) {
	return (&mesh{turns: []turn{n[node]}}).Call(ctx, node, method, body)
}

// TestSearch_ARefusalShowsTheLeader: only the first call waits for the silent node that
// gossip names, so only its refusal has to be told as unknown.
func TestSearch_ARefusalShowsTheLeader(t *testing.T) {
	slots, err := router.NewSlotMap(shards(1))
	if err != nil {
		t.Fatal(err)
	}
	for code, refuses := range map[string]turn{
		"insufficient_funds": fails(noEffect, "insufficient_funds", ""),
		"overloaded":         fails(retryable, "overloaded", "a"),
	} {
		synctest.Test(t, func(t *testing.T) {
			r := router.New(router.Config{
				Node: "edge", Slots: slots, Logger: slog.New(slog.DiscardHandler), Hint: func(uint32) string { return "c" },
				Mesh: nodes{"a": refuses, "b": fails(retryable, "not_leader", "a"), "c": silent},
			})
			for i, want := range []string{"unresolved", code} {
				if _, err := deposit(t.Context(), r); api.DetailOf(err).GetCode() != want {
					t.Errorf("call %d is told %v, want %s", i+1, err, want)
				}
			}
		})
	}
}

// TestSearch_NewsOfGossip: what gossip has learned since the last call counts for more than
// that call's answer.
func TestSearch_NewsOfGossip(t *testing.T) {
	m, gossip := &mesh{turns: []turn{answered}}, ""
	r := newEdge(t, m, &gossip)
	for _, gossip = range []string{"c", "", "a"} {
		if _, err := deposit(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	if got := strings.Join(m.asked, " "); got != "c c a" {
		t.Errorf("asked %s, want c c a", got)
	}
}

// TestSearch_WaitsOnlySoLong: nodes that go on naming a leader which is none hold a call up
// no longer than a silent one does.
func TestSearch_WaitsOnlySoLong(t *testing.T) {
	slots, err := router.NewSlotMap(shards(1))
	if err != nil {
		t.Fatal(err)
	}
	for _, others := range []nodes{
		{"a": fails(retryable, "draining", "a"), "b": answered},
		{"a": fails(retryable, "not_leader", "b"), "b": fails(retryable, "not_leader", "a"), "c": answered},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			_, err := deposit(t.Context(), router.New(router.Config{Node: "edge", Slots: slots, Mesh: others}))
			if took := time.Since(start); err != nil || took > time.Second {
				t.Errorf("%v after %s", err, took)
			}
		})
	}
}
