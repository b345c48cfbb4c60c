package leader

import (
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// MarkResent notes in a response that an earlier attempt of the same call had an unknown outcome.
// Its caller would otherwise take the repeat flag to mean that the operation is an old one.
func MarkResent(res proto.Message) {
	switch res := res.(type) {
	case *edgereelv1.CashResponse:
		res.Resent = trueOrUnset(res.GetRepeat())
	case *edgereelv1.GrantFreeRoundsResponse:
		res.Resent = trueOrUnset(res.GetRepeat())
	case *edgereelv1.CancelFreeRoundsResponse:
		res.Resent = trueOrUnset(res.GetRepeat())
	}
}

func trueOrUnset(value bool) *bool {
	if !value {
		return nil
	}
	return &value
}
