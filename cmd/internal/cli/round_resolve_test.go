package cli

import (
	"errors"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func resolveOutputs() map[string]any {
	r := &roundResolve{Round: exampleWallet + "-41", As: "refund", Person: "ben", Reason: "ticket 7"}
	list := newRoundListReport(&edgereelv1.ListOpenRoundsResponse{Total: 1, Rounds: []*edgereelv1.OpenRound{{
		Game: "comet-spins", Currency: "EUR", Exponent: 2, HeldMinor: 350, SessionOpenedAtMs: 1_750_000_000_000, Abandoned: true, Approver: "ann",
		Round: &edgereelv1.Round{Round: exampleWallet + "-41", StakeMinor: 100, WinSoFarMinor: 250},
	}}})
	freeze := &roundFreeze{Round: exampleWallet + "-41", Person: "ann", Reason: "ticket 9"}
	return map[string]any{"round-list": list, "round-freeze": freeze.report(&edgereelv1.FreezeRoundResponse{
		HeldMinor: 350, Position: &edgereelv1.Position{Shard: 1, ShardSeq: 220},
	}), "round-resolve": r.report(&edgereelv1.ResolveRoundResponse{
		Resolved: true, BalanceMinor: 104410, Position: &edgereelv1.Position{Shard: 1, ShardSeq: 221},
	})}
}

func cashOutputs() map[string]any {
	c := &cashFlags{Wallet: exampleWallet, Transaction: "back-771"}
	return map[string]any{
		"wallet-reverse": c.report(&edgereelv1.CashResponse{
			BalanceMinor: 4410, ShortfallMinor: 300, Position: &edgereelv1.Position{Shard: 1, ShardSeq: 221},
		}),
		"operator-set": &operatorReport{Schema: 1, Operator: "demo", Shards: 3},
	}
}

func TestOperatorSet_Request(t *testing.T) {
	cycle := int64(0)
	req := &edgereelv1.SetBrandRequest{}
	err := (&brandFlags{Operator: "demo", SecondApprover: "false", MinCycleMS: &cycle, Reason: "r"}).addTo(req)
	if err != nil || req.SecondApprover == nil || req.GetSecondApprover() || req.MinCycleMs == nil || req.Jurisdiction != nil {
		t.Errorf("request %v, %v", req, err)
	}
	var failed *failure
	if err := (&brandFlags{Operator: "demo", Reason: "r"}).addTo(&edgereelv1.SetBrandRequest{}); !errors.As(err, &failed) || failed.code != ExitUsage {
		t.Errorf("nothing to change: %v", err)
	}
}

func TestRoundResolve_Request(t *testing.T) {
	good := roundResolve{Round: exampleWallet + "-41", As: "pay-win-so-far", Person: "ann", Reason: "ticket 7"}
	req, err := good.request()
	if err != nil || req.GetWallet() != exampleWallet || req.GetRound() != good.Round || req.GetApprover() != "ann" || req.GetReason() != "ticket 7" ||
		req.GetResolution() != edgereelv1.Resolution_RESOLUTION_PAY_WIN_SO_FAR {
		t.Errorf("request %v, %v", req, err)
	}
	for as, want := range map[string]edgereelv1.Resolution{"refund": edgereelv1.Resolution_RESOLUTION_REFUND, "play-on": edgereelv1.Resolution_RESOLUTION_PLAY_ON} {
		good.As = as
		if req, _ := good.request(); req.GetResolution() != want {
			t.Errorf("%s asks for %v", as, req.GetResolution())
		}
	}
	for name, spoil := range map[string]func(*roundResolve){
		"no number": func(r *roundResolve) { r.Round = exampleWallet }, "no wallet": func(r *roundResolve) { r.Round = "-41" },
		"nobody": func(r *roundResolve) { r.Person = " " }, "no reason": func(r *roundResolve) { r.Reason = "" },
	} {
		bad := good
		spoil(&bad)
		var failed *failure
		if _, err := bad.request(); !errors.As(err, &failed) || failed.code != ExitUsage {
			t.Errorf("%s: %v", name, err)
		}
	}
}
