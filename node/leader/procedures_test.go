package leader_test

import (
	"testing"

	"github.com/edgereel/edgereel/node/leader"
)

// Nodes of other releases forward calls under these names, so no request may be renamed.
func TestProcedures_KeepTheirNames(t *testing.T) {
	for _, name := range []string{
		"GetWallet", "OperatorGetWallet", "OpenSession", "Play", "LookUpStep", "CloseSession", "Claim",
		"OpenClaimed", "Deposit", "Withdraw", "Reverse", "SetGame", "SetOperator", "ListOpenRounds",
		"ResolveRound", "FreezeRound", "LookUpTransaction", "GetStatement", "FindPlayer", "BlockWallet", "ConfirmClocks",
	} {
		if req := leader.NewRequest(name); leader.ProcedureOf(req) != name || !req.ProtoReflect().IsValid() {
			t.Errorf("%s takes %#v", name, req)
		}
	}
	if req := leader.NewRequest("Drain"); req != nil {
		t.Errorf("shards take %T", req)
	}
}
