package trunk

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

// serving adapts a transport.Handler to play.Handler.
type serving struct {
	handler transport.Handler
	methods []string
}

var _ play.Handler = serving{}

// Credential ignores tokens, because nodes authenticate with their certificates.
func (serving) Credential(string) any { return nil }

func (s serving) Serve(ctx context.Context, r *play.Request) (play.Status, []byte) {
	if uint64(r.Method) >= uint64(len(s.methods)) {
		return play.StatusError, transport.EncodeRefusal(transport.CodeNoHandler, "a method that this build does not know")
	}
	body, err := s.handler(r.Trace.In(ctx), r.From, s.methods[r.Method], r.Body)
	if err != nil {
		return play.StatusError, transport.EncodeFailure(err)
	}
	return play.StatusOK, body
}

var errPanicked = errors.New("the call panicked")

func (serving) Refuse(why play.Refusal) []byte {
	switch why {
	case play.RefusedOverload:
		return transport.EncodeRefusal(transport.CodeOverloaded, "too many calls at once")
	case play.RefusedTooLarge:
		return transport.EncodeRefusal(transport.CodeTooLarge, "the call is too large for a trunk")
	case play.RefusedPanicked:
	}
	return transport.EncodeFailure(errPanicked)
}
