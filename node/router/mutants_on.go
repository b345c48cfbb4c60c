//go:build mutants

package router

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
)

// See mutants_off.go. These variables are set before the first node is created.
var mutantDoubleSettlement, mutantStaleRead, mutantFalseRefusal bool

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool {
	return map[string]*bool{"double-settlement": &mutantDoubleSettlement, "stale-read": &mutantStaleRead, "false-refusal": &mutantFalseRefusal}
}

// mutantAnew changes a payment's transaction ID, so that a retry looks like a new
// payment.
func mutantAnew(call leader.Call) leader.Call {
	call.Request = proto.Clone(call.Request)
	switch req := call.Request.(type) {
	case *edgereelv1.DepositRequest:
		req.TransactionId += "-again"
	case *edgereelv1.WithdrawRequest:
		req.TransactionId += "-again"
	}
	return call
}

// mutantLeaderless responds to a call for which no leader is known. It leaves a read to the local
// replica, or takes the unknown balance for an empty one.
func mutantLeaderless(ctx context.Context, local Local, call leader.Call, res proto.Message) error {
	switch call.Request.(type) {
	case *edgereelv1.GetWalletRequest, *edgereelv1.OperatorGetWalletRequest:
		if mutantStaleRead && local != nil {
			answer, err := local.Serve(ctx, call)
			if err == nil {
				proto.Merge(res, answer)
			}
			return err
		}
	case *edgereelv1.PlayRequest, *edgereelv1.WithdrawRequest:
		if mutantFalseRefusal {
			return api.Refuse("insufficient_funds", "the balance is 0")
		}
	}
	return unreachable("the shard has no leader now")
}
