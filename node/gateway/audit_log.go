package gateway

import (
	"context"
	"fmt"
	"path"
	"strings"
	"time"
	"unicode"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
)

// AuditLog records administrative calls.
type AuditLog interface {
	Note(ctx context.Context, actor string, note registry.Note) error
}

// urgentNoteTimeout is the longest that the registry may delay disabling a game.
const urgentNoteTimeout = time.Second

// noteCalls writes an administrator's call to the audit log before it runs, and again with
// its outcome.
func (g *Gateway) noteCalls(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		procedure := admitted(ctx).procedure
		if g.cfg.AuditLog == nil || procedure.Access != api.Changes || procedure.Has(api.SelfLogged|api.NotLogged) {
			return next(ctx, spec, stream)
		}
		call := &notedCall{ServerStream: stream, ctx: context.WithoutCancel(ctx), cfg: &g.cfg, procedure: procedure}
		err := next(ctx, spec, call)
		if detail := api.DetailOf(err); err != nil && call.running {
			call.write(context.WithoutCancel(ctx), strings.TrimSpace(api.EffectWord(detail.GetEffect())+" "+detail.GetCode()))
		}
		return err
	}
}

// notedCall wraps the stream of a call that goes into the audit log.
type notedCall struct {
	connect.ServerStream

	ctx       context.Context // outlives a caller who disconnects
	cfg       *Config
	procedure *api.Procedure
	note      registry.Note
	// running is true from the admission of the call until its first response.
	running bool
}

// Receive reads the request and logs it.
func (c *notedCall) Receive(request any) error {
	if err := c.ServerStream.Receive(request); err != nil {
		return err
	}
	c.note = noteOf(request.(proto.Message))
	c.note.Action, c.note.Node = path.Base(c.procedure.Path), c.cfg.Node
	switch request.(type) {
	case *edgereelv1.CorrectRequest, *edgereelv1.ErasePlayerRequest,
		*edgereelv1.ReplayWebhookRequest, *edgereelv1.ResolveDeadLettersRequest, *edgereelv1.ResumeWebhookRequest:
		c.note.Operator = ClaimsOf(c.ctx).Operator // so that the brand's auditors see it
	}
	if game, ok := request.(*edgereelv1.SetGameRequest); ok && !game.GetEnabled() {
		// A game that pays incorrectly must stop even if the event cannot be stored.
		ctx, cancel := context.WithTimeout(c.ctx, urgentNoteTimeout)
		defer cancel()
		c.write(ctx, registry.OutcomeRequested)
	} else if !c.write(c.ctx, registry.OutcomeRequested) {
		return api.Refuse("registry_unavailable", "the call was not run, because neither the registry nor this node's disk could store its audit event")
	}
	c.running = true
	return nil
}

// Send logs that the call has succeeded, and then sends the response.
func (c *notedCall) Send(response any) error {
	if c.running {
		c.running = false
		if erased, ok := response.(*edgereelv1.ErasePlayerResponse); ok {
			c.note.About = noteText("wallets=" + strings.Join(erased.GetWallets(), ","))
		}
		c.write(c.ctx, registry.OutcomeApplied)
	}
	return c.ServerStream.Send(response)
}

// write logs the call and reports whether it succeeded.
func (c *notedCall) write(ctx context.Context, outcome string) bool {
	c.note.Outcome = outcome
	err := c.cfg.AuditLog.Note(ctx, ClaimsOf(ctx).Actor(), c.note)
	if err != nil {
		c.cfg.Logger.WarnContext(ctx, "cannot write to the audit log", "action", c.note.Action, "outcome", outcome, "error", err)
	}
	return err == nil
}

// noteOf describes a request by its fields. It leaves out bytes, lists and nested messages.
func noteOf(request proto.Message) (note registry.Note) {
	var about []string
	m := request.ProtoReflect()
	for i := range m.Descriptor().Fields().Len() {
		field := m.Descriptor().Fields().Get(i)
		if field.HasPresence() && !m.Has(field) {
			continue
		}
		switch value := m.Get(field).Interface().(type) {
		case string:
			switch name := field.Name(); {
			case name == "reason":
				note.Reason = noteText(value)
			case name == "person" || name == "approver":
				note.Person = noteText(value)
			case name == "approval": // a credential
			case name == "player": // the log is never erased
			case name == "operator":
				note.Operator = noteText(value)
			case m.Has(field):
				about = append(about, fmt.Sprintf("%s=%.64q", name, noteText(value)))
			}
		case protoreflect.EnumNumber:
			if known := field.Enum().Values().ByNumber(value); known != nil {
				about = append(about, fmt.Sprintf("%s=%s", field.Name(), known.Name()))
			}
		case bool, int32, int64, uint32, uint64:
			about = append(about, fmt.Sprintf("%s=%v", field.Name(), value))
		}
	}
	note.About = noteText(strings.Join(about, " "))
	return note
}

// noteText makes any text acceptable to the audit log, so that a caller cannot keep an event
// out of it.
func noteText(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text[:min(len(text), registry.MaxNoteBytes)], ""))
}
