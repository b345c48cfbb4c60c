package leader

import (
	"context"
	"crypto/sha256"
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/wallet"
)

const maxRequestIDBytes = 64

// requestDigest returns what the journal stores of a request id. It is 0 if there is no id.
func requestDigest(id string) uint64 {
	if id == "" {
		return 0
	}
	sum := sha256.Sum256([]byte(id))
	return max(binary.BigEndian.Uint64(sum[:])>>1, 1) // 63 bits fit a varint of 9 bytes
}

// repeatStep responds to a request for a step that is already committed with the result res.
//
// A client stakes again after key_reused, so that code needs proof that the step was not the
// client's own. A missing id proves nothing, because an attempt need not have one, and
// early ledger versions stored none (PROTOCOL 7).
func (s *Service) repeatStep(ctx context.Context, res *wallet.Result, retry wallet.PlayRequest) (proto.Message, error) {
	op, err := s.stepOp(ctx, res)
	if err != nil {
		return nil, err
	}
	var first wallet.PlayRequest
	switch o := op.(type) {
	case *wallet.Play:
		first = o.PlayRequest
	case *wallet.Incident:
		first = o.PlayRequest
	}
	if retry.RequestID != 0 && (first.Person != "" || first.RequestID != 0 && first.RequestID != retry.RequestID) {
		return nil, refuse(wallet.CodeKeyReused, "step %d was played by another request: read the wallet for the next step", retry.Step)
	}
	if first.Person, first.RequestID, first.Debit = "", retry.RequestID, (wallet.Debit{}); first != retry {
		return nil, refuse(wallet.CodeKeyReused, "step %d was asked with another body", retry.Step)
	}
	return s.stepResponse(ctx, res, op, false)
}
