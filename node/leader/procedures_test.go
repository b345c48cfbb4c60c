package leader_test

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
)

// Nodes of other releases forward calls under these names, so no request may be renamed.
func TestProcedures_KeepTheirNames(t *testing.T) {
	for _, name := range []string{
		"GetWallet", "OperatorGetWallet", "OpenSession", "Play", "LookUpStep", "CloseSession", "Claim",
		"OpenClaimed", "Deposit", "Withdraw", "Reverse", "SetGame", "SetOperator", "ListOpenRounds",
		"ResolveRound", "FreezeRound", "LookUpTransaction", "GetStatement", "FindPlayer", "FindPlayers", "BlockWallet", "ConfirmClocks",
	} {
		if req := leader.NewRequest(name); leader.ProcedureOf(req) != name || !req.ProtoReflect().IsValid() {
			t.Errorf("%s takes %#v", name, req)
		}
	}
	if req := leader.NewRequest("Drain"); req != nil {
		t.Errorf("shards take %T", req)
	}
}

// A full disk refuses what begins work, and in the end all that does not end any.
func TestProcedures_BeginAndEndWork(t *testing.T) {
	for name, want := range map[string]struct{ begins, ends bool }{
		"OpenSession": {begins: true}, "Deposit": {begins: true}, "SetGame": {begins: true}, "Claim": {begins: true}, "OpenClaimed": {begins: true},
		"Play": {ends: true}, "CloseSession": {ends: true}, "ResolveRound": {ends: true}, "FindPlayer": {ends: true}, "BlockWallet": {ends: true},
		"GetWallet": {}, "Withdraw": {}, "Reverse": {}, "GetStatement": {},
	} {
		req := leader.NewRequest(name)
		if begins, ends := leader.BeginsWork(req), leader.EndsWork(req); begins != want.begins || ends != want.ends {
			t.Errorf("%s begins work: %v, ends it: %v", name, begins, ends)
		}
	}
	if !leader.BeginsWork(&edgereelv1.PlayRequest{StakeMinor: 1}) {
		t.Error("a step with a stake begins no work")
	}
}
