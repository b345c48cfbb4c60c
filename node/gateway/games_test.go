package gateway_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
)

// TestSetGame_InEveryShardThatLives: a shard in trouble protects the game in no other, and
// the answer says what was done.
func TestSetGame_InEveryShardThatLives(t *testing.T) {
	down := api.Error(edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE, "unreachable", connect.CodeUnavailable, "", "the shard has no leader now")
	silent := api.Error(edgereelv1.Effect_EFFECT_UNKNOWN, "unresolved", connect.CodeUnavailable, "", "the leader did not answer")
	unknown := api.Error(edgereelv1.Effect_EFFECT_NOT_APPLIED, "unknown_game", connect.CodeNotFound, "", "no such game")
	for name, test := range map[string]struct {
		first, second error
		want          []string // in the answer
	}{
		"both":                    {nil, nil, []string{`"positions":[]`}},
		"the first has no leader": {down, nil, []string{`"message":"unknown: shards_left:`, "in shards: 2;", "left: 1 (unreachable)"}},
		"the second refuses":      {nil, unknown, []string{`"message":"unknown: shards_left:`, "in shards: 1;", "left: 2 (unknown_game)"}},
		"nobody knows the game":   {unknown, unknown, []string{`"message":"not_applied: unknown_game:`}},
		"no shard has a leader":   {down, down, []string{`"message":"not_applied_retryable: unreachable:`}},
		"one may do it later":     {unknown, down, []string{`"message":"not_applied_retryable: unreachable:`}},
		"one is silent":           {silent, down, []string{`"message":"unknown: shards_left:`, "left: 1 (unresolved), 2 (unreachable)"}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDoor(t, nil)
			d.shards.failing = map[uint32]error{1: test.first, 2: test.second}
			text, err := d.issuer.Operator("acme", []string{token.RoleAdmin}, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			_, body := d.post(t, "OperatorService/SetGame", text, `{"game":"g","enabled":false}`)
			for _, want := range test.want {
				if !strings.Contains(body, want) {
					t.Errorf("told %s, want %s", body, want)
				}
			}
			if slices.Sort(d.shards.asked); !slices.Equal(d.shards.asked, []string{"SetGame@1", "SetGame@2"}) {
				t.Errorf("asked %v", d.shards.asked)
			}
		})
	}
}

// TestListOpenRounds_WholeOrNot: a list without one shard's rounds would look complete.
func TestListOpenRounds_WholeOrNot(t *testing.T) {
	down := api.Error(edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE, "unreachable", connect.CodeUnavailable, "", "the shard has no leader now")
	for name, test := range map[string]struct {
		body, want string
		second     error
		asked      int
	}{
		"all":             {`{}`, `"total":"0"`, nil, 2},
		"one is down":     {`{}`, `"message":"not_applied_retryable: unreachable:`, down, 2},
		"too many":        {`{"limit":1001}`, `limit is 1001; it must be 1 to 1000`, nil, 0},
		"before all time": {`{"min_age_seconds":-1}`, `min_age_seconds is -1`, nil, 0},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDoor(t, nil)
			d.shards.failing = map[uint32]error{2: test.second}
			text, err := d.issuer.Operator("acme", []string{token.RoleOperator}, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			_, body := d.post(t, "OperatorService/ListOpenRounds", text, test.body)
			if !strings.Contains(body, test.want) || len(d.shards.asked) != test.asked {
				t.Errorf("told %s of %v, want %s of %d shards", body, d.shards.asked, test.want, test.asked)
			}
		})
	}
}
