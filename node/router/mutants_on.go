//go:build mutants

package router

import (
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
)

// mutantDoubleSettlement enables a deliberate bug that the chaos suite must detect. It
// is set before the first node is created and is read-only afterwards.
var mutantDoubleSettlement bool

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool {
	return map[string]*bool{"double-settlement": &mutantDoubleSettlement}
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
