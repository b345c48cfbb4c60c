package meshcall

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

// This file sends a call to another node and returns the response. The caller
// chooses the node and decides how to handle a lost response.

// version is the format version of forwarded messages.
const version = 1

// Refusal is an error that the remote node returned, as opposed to a lost response.
type Refusal struct {
	Err error
	// Leader is the node to ask instead, "" for none.
	Leader string
}

func (r *Refusal) Error() string { return r.Err.Error() }
func (r *Refusal) Unwrap() error { return r.Err }

// Call sends req to node and decodes the response into res. head is the envelope that
// carries req; the caller sets its routing and identity fields, and Call fills in the
// rest. Any error other than a *Refusal means that no usable response arrived.
func Call(ctx context.Context, mesh Mesh, node, method string, head *edgereelv1.Forwarded, req, res proto.Message) error {
	message, err := encode(ctx, head, req)
	if err != nil {
		return &Refusal{Err: api.CodeFor("internal", edgereelv1.Effect_EFFECT_NOT_APPLIED).Errorf("encode the call: %w", err)}
	}
	raw, err := mesh.Call(ctx, node, method, message)
	if err != nil {
		return err
	}
	var reply edgereelv1.ForwardedReply
	if err := proto.Unmarshal(raw, &reply); err != nil {
		return fmt.Errorf("decode the forwarded reply: %w", err)
	}
	if reply.GetVersion() != version {
		return fmt.Errorf("the reply has version %d, but this build supports %d", reply.GetVersion(), version)
	}
	if e := reply.GetError(); e != nil {
		return &Refusal{Err: api.FromForwarded(e), Leader: e.GetLeader()}
	}
	if err := proto.Unmarshal(reply.GetResponse(), res); err != nil {
		return fmt.Errorf("read the response: %w", err)
	}
	return nil
}

func encode(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message) (_ []byte, err error) {
	head.Version = version
	if deadline, ok := ctx.Deadline(); ok {
		head.BudgetMs = time.Until(deadline).Milliseconds()
	}
	if head.Request, err = proto.Marshal(req); err != nil {
		return nil, err
	}
	return proto.Marshal(head)
}

// Server handles requests sent by [Call].
type Server struct {
	// NewRequest returns an empty request message for a procedure, or nil if the
	// procedure is unknown.
	NewRequest func(procedure string) proto.Message
	// Answer handles the request within the caller's remaining time. To redirect the
	// caller to another leader, it returns a *Refusal.
	Answer func(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message) (proto.Message, error)
}

// Serve handles one mesh call.
func (s Server) Serve(ctx context.Context, body []byte) ([]byte, error) {
	var head edgereelv1.Forwarded
	if err := proto.Unmarshal(body, &head); err != nil {
		return nil, fmt.Errorf("read forwarded call: %w", err)
	}
	reply := &edgereelv1.ForwardedReply{Version: version}
	res, err := s.answer(ctx, &head)
	if err == nil {
		reply.Response, err = proto.Marshal(res)
	}
	if err != nil {
		reply.Error = api.ToForwarded(err, Leader(err))
	}
	out, err := proto.Marshal(reply)
	if err != nil {
		return nil, fmt.Errorf("encode the response to %s: %w", head.GetProcedure(), err)
	}
	return out, nil
}

func (s Server) answer(ctx context.Context, head *edgereelv1.Forwarded) (proto.Message, error) {
	req := s.NewRequest(head.GetProcedure())
	if head.GetVersion() != version || req == nil {
		return nil, api.CodeFor("unknown_procedure", edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE).
			Errorf("this node does not know %q in version %d", head.GetProcedure(), head.GetVersion())
	}
	if err := proto.Unmarshal(head.GetRequest(), req); err != nil {
		return nil, api.Refuse("invalid", "read the request: %w", err)
	}
	if head.GetBudgetMs() > 0 {
		var release func()
		ctx, release = wait.AtMost(ctx, time.Duration(head.GetBudgetMs())*time.Millisecond)
		defer release()
	}
	return s.Answer(ctx, head, req)
}

// Leader returns the leader that err redirects to, or "" if there is none.
func Leader(err error) string {
	if r, ok := errors.AsType[*Refusal](err); ok {
		return r.Leader
	}
	return ""
}

// Answered reports whether [Call] received a response. A *Refusal counts as one.
func Answered(err error) bool {
	_, refused := errors.AsType[*Refusal](err)
	return err == nil || refused
}
