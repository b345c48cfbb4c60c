package doctor

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

func TestJackpots(t *testing.T) {
	node := func(status string, stale bool, endedMinor int64, waitSeconds float64) Node {
		return Node{
			Metrics: &Metrics{after: map[string]*dto.MetricFamily{"edgereel_jackpot_claim_wait_seconds": {Metric: []*dto.Metric{{Gauge: &dto.Gauge{Value: &waitSeconds}}}}}},
			Jackpots: &edgereelv1.ListJackpotsResponse{Stale: stale, Jackpots: []*edgereelv1.Jackpot{{Status: status}}, Accounts: []*edgereelv1.JackpotAccount{
				{FundMinor: 7}, {Pot: &edgereelv1.JackpotPotId{Currency: "EUR"}, Ended: true, FundMinor: endedMinor},
			}},
		}
	}
	for want, n := range map[string]Node{
		"":                    node("active", false, 0, 1),
		"frozen":              node("active", true, 0, 0),
		"waited 1m0s":         node("active", false, 0, 60),
		"ended with 2.50 EUR": node("active", false, 250, 0),
		"is paused":           node("paused", false, 0, 0),
		"--resume-jackpots":   node("held", false, 0, 0),
		"not checked":         {JackpotsErr: errors.New("timeout")},
	} {
		c := &cluster{nodes: []Node{n}}
		if c.jackpots(); len(c.found) != min(len(want), 1) || !strings.Contains(fmt.Sprint(c.found), want) {
			t.Errorf("got %v, want %q", c.found, want)
		}
	}
}

func TestBuilds_NamesTheCommandThatSwitches(t *testing.T) {
	for status, want := range map[*edgereelv1.StatusResponse]bool{
		{DrawAlgorithm: 1, CapRule: 3}:                  true,
		{DrawAlgorithm: 2, CapRule: 1}:                  true,
		{DrawAlgorithm: 2, CapRule: 2}:                  true,
		{DrawAlgorithm: 2, CapRule: 2, LaterCapRule: 3}: false,
		{DrawAlgorithm: 2, CapRule: 3}:                  false,
		{}:                                              false,
	} {
		c := &cluster{nodes: []Node{{Status: status}}}
		if c.builds(); strings.Contains(fmt.Sprint(c.found), "edgereel cluster activate --dry-run") != want {
			t.Errorf("%v: got %v", status, c.found)
		}
	}
}

func TestJackpots_NamesTheModesThatCapRule3Limits(t *testing.T) {
	pool := jackpot.Pool{ID: "gold", Currency: "EUR", CapRule: 3, Tiers: []jackpot.Tier{
		{Name: "mini", RatePPM: 5000, SeedMinor: 1000, CapMinor: 1500}, {Name: "grand", RatePPM: 2500, SeedMinor: 50_000, CapMinor: 550_000},
	}}
	j := jackpot.Describe(&pool)
	j.Exponent = 2
	for costMinor, want := range map[int64]string{
		24_988: "",
		49_976: "first 249.88 EUR of a round's cost, so mode buy of comet returns only 97.4% at 499.76 EUR",
	} {
		c := &cluster{}
		c.pools(&edgereelv1.ListJackpotsResponse{Jackpots: []*edgereelv1.Jackpot{j}, Modes: []*edgereelv1.JackpotMode{
			{Pool: "gold", Game: "comet", Mode: "buy", GameRtp: "0.96", HighestCostMinor: costMinor},
			{Operator: "rival", Pool: "gold", Game: "comet", Mode: "buy", GameRtp: "0.96", HighestCostMinor: 1e6},
		}})
		if len(c.found) != min(len(want), 1) || !strings.Contains(fmt.Sprint(c.found), want) {
			t.Errorf("got %v, want %q", c.found, want)
		}
	}
}
