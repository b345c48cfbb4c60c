package members

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/wallet"
)

// registryAfter returns a registry that v0.6.0 has founded, with a pool of the given tiers, under some rules.
func registryAfter(t *testing.T, rules int, tiers ...wallet.JackpotTier) *registry.State {
	t.Helper()
	profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1}}
	if len(tiers) > 0 {
		profile.Settings.JackpotCluster = "c"
		profile.Settings.Jackpots = []wallet.JackpotPool{{ID: "gold", Currency: "EUR", Games: []string{"lines"}, CapRule: wallet.CapRuleShard, Tiers: tiers}}
	}
	state := registry.NewState()
	for i, op := range []registry.Op{
		{Version: 6, PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(profile), Summary: "test"}}, {Version: rules, Found: &registry.Found{}},
	} {
		op.ID, op.Person = fmt.Sprint(i), "ann"
		var res registry.Result
		if state, res = state.Apply(&op); res.Refusal != nil {
			t.Fatal(res.Refusal)
		}
	}
	return state
}

func TestHold_WhatANodeAllows(t *testing.T) {
	tiers := []wallet.JackpotTier{{Name: "mini", RatePPM: 5000, SeedMinor: 1000, CapMinor: 1500}, {Name: "grand", RatePPM: 2500, SeedMinor: 50_000, CapMinor: 550_000}}
	type requests = []*edgereelv1.HoldRequest
	held, released, accepted := &edgereelv1.HoldRequest{Held: true}, &edgereelv1.HoldRequest{}, &edgereelv1.HoldRequest{AcceptsLowerRtp: true}
	for name, test := range map[string]struct {
		state           *registry.State
		unchosen, isNew bool
		requests        requests
		version         uint8
		rules           uint32
	}{
		"no hold":                     {state: registryAfter(t, 8), version: 13, rules: 10},
		"a hold":                      {state: registryAfter(t, 8), requests: requests{held}, version: 11, rules: 8},
		"a hold below the floor":      {state: registryAfter(t, 6), requests: requests{held}, version: 11, rules: 8},
		"unchosen approvals":          {state: registryAfter(t, 6), unchosen: true, version: 11, rules: 8},
		"unchosen, but released":      {state: registryAfter(t, 8), unchosen: true, requests: requests{released}, version: 13, rules: 10},
		"unchosen, but activated":     {state: registryAfter(t, 9), unchosen: true, version: 13, rules: 10},
		"unchosen in a new cluster":   {state: registry.NewState(), unchosen: true, isNew: true, version: 13, rules: 10},
		"switched by v0.9.0":          {state: registryAfter(t, 9, tiers...), version: 13, rules: 10},
		"no RTP falls":                {state: registryAfter(t, 8, tiers[0]), version: 13, rules: 10},
		"an RTP falls":                {state: registryAfter(t, 8, tiers...), version: 13, rules: 8},
		"the command of v0.8.0":       {state: registryAfter(t, 8, tiers...), requests: requests{held, released}, version: 13, rules: 8},
		"a lower RTP is accepted":     {state: registryAfter(t, 8, tiers...), requests: requests{held, accepted}, version: 13, rules: 10},
		"a hold ends that acceptance": {state: registryAfter(t, 8, tiers...), requests: requests{accepted, held, released}, version: 13, rules: 8},
	} {
		h := &Hold{
			DataDir: t.TempDir(), Groups: &atomic.Pointer[[]*consensus.Group]{}, Registry: func() *registry.State { return test.state },
			ApprovalsUnchosen: func() bool { return test.unchosen }, IsNew: func() bool { return test.isNew },
		}
		h.Groups.Store(new([]*consensus.Group))
		service := UpgradeService{Versions: h, Roster: &Roster{RosterConfig: RosterConfig{Replicas: replica.NewSet()}}, Log: slog.New(slog.DiscardHandler)}
		for _, req := range test.requests {
			if _, err := service.Hold(t.Context(), req); err != nil {
				t.Fatal(err)
			}
		}
		if h.MaxVersion() != test.version || h.MaxRules() != test.rules {
			t.Errorf("%s: the node allows version %d and rules %d, want %d and %d", name, h.MaxVersion(), h.MaxRules(), test.version, test.rules)
		}
	}
}

func TestFloor_RefusesOnlyWhileAnOlderVoterResponds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var state atomic.Pointer[registry.State]
		var version atomic.Uint32
		state.Store(registry.NewState())
		f := &Floor{Registry: state.Load, Log: slog.New(slog.DiscardHandler)}
		go f.Run(t.Context(), func() []string { return []string{"old"} }, func(context.Context, string) (uint8, error) {
			if version.Load() == 0 {
				return 0, errors.New("no response")
			}
			return uint8(version.Load()), nil
		})
		const heldWithoutShards = 1
		for _, reported := range []uint32{0, 10, 0, 11, heldWithoutShards, 10} {
			version.Store(reported)
			<-time.After(2 * floorEvery)
			if err := f.Check(); strings.Contains(fmt.Sprint(err), "beside old") != (reported == 10) {
				t.Errorf("beside a voter that reports %d: %v", reported, err)
			}
		}
		if state.Store(registryAfter(t, registry.MinRules)); f.Check() != nil {
			t.Errorf("with a registry at the floor: %v", f.Check())
		}
	})
}
