// Package relay carries a public call and its caller's credentials from an edge to a
// voter, or from a voter to one that has a replica of the requested shard. That voter serves
// the call as if it had received it itself.
package relay

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/transport"
)

// Method relays a call. If the call's response is a stream, the voter calls
// MethodMessage on the edge for each message.
const (
	Method        = "relay"
	MethodMessage = "relay-message"
)

// callTimeout limits a relayed call. The check of a pushed game can take many minutes.
const callTimeout = 6 * time.Hour

// Relay is one node's end of relayed calls. It is safe for concurrent use.
type Relay struct {
	Mesh meshcall.Mesh
	// Edge reports whether this node lacks a voter's rights.
	Edge func() bool
	// Voters returns a new list of the voters to try, healthiest first.
	Voters func() []string
	// Holders returns the other voters of a shard, nearest first.
	Holders func(shard uint32) (voters []string, exists bool)
	// Redirect returns an error if this node is cut off from a shard's area. It may be nil.
	Redirect func(shard uint32) error
	// NewID returns a random identifier.
	NewID func() (string, error)
	Log   *slog.Logger

	// streams maps the IDs of this node's running streams to a *stream.
	streams sync.Map
}

// stream hands messages to the goroutine of their call, until done is closed.
type stream struct {
	messages chan []byte
	done     <-chan struct{}
}

// IsEdge reports whether this node has to relay calls.
func (r *Relay) IsEdge() bool { return r.Edge() }

// sameVoter holds the paths of the [api.SameVoter] procedures.
var sameVoter = func() map[string]bool {
	paths := map[string]bool{}
	for _, p := range api.Procedures() {
		paths[p.Path] = p.Has(api.SameVoter)
	}
	return paths
}()

// Call has a voter serve a public call, and passes each response message to send.
func (r *Relay) Call(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) error {
	voters := r.Voters()
	if sameVoter[head.GetProcedure()] {
		slices.Sort(voters)
	}
	return r.callAny(ctx, voters, api.Refuse("unreachable", "this edge reaches no voter"), head, request, send)
}

// callAny tries voters in order. It returns refusal if none responds.
func (r *Relay) callAny(ctx context.Context, voters []string, refusal error, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	method, begun := methodOf(head.GetProcedure()), false
	deliver := func(encoded []byte) error {
		begun = true
		message := newMessage(method.Output())
		if err := proto.Unmarshal(encoded, message); err != nil {
			return fmt.Errorf("read a relayed response: %w", err)
		}
		return send(message)
	}
	attempt := r.callUnary
	if method.IsStreamingServer() {
		attempt = r.callStream
	}
	for _, voter := range voters {
		err := attempt(ctx, voter, head, request, deliver)
		failed, _ := errors.AsType[*transport.CallError](err)
		switch {
		case meshcall.Answered(err):
			if code := api.DetailOf(err).GetCode(); begun || code != "not_here" && code != "unavailable" {
				return err
			}
			refusal = err
		case begun || api.AccessOf(request) != api.Reads && (failed == nil || !failed.NotExecuted()):
			r.Log.DebugContext(ctx, "a relayed call is unresolved", "peer", voter, "error", err)
			return api.Refuse("unresolved", "voter %s did not respond", voter)
		}
	}
	return refusal
}

func (r *Relay) callUnary(ctx context.Context, voter string, head *edgereelv1.Forwarded, request proto.Message, deliver func([]byte) error) error {
	var reply edgereelv1.RelayedMessage
	if err := meshcall.Call(ctx, r.Mesh, voter, Method, head, request, &reply); err != nil {
		return err
	}
	return deliver(reply.GetMessage())
}

func (r *Relay) callStream(ctx context.Context, voter string, head *edgereelv1.Forwarded, request proto.Message, deliver func([]byte) error) (err error) {
	if head.StreamId, err = r.NewID(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &stream{messages: make(chan []byte), done: ctx.Done()}
	r.streams.Store(head.GetStreamId(), s)
	defer r.streams.Delete(head.GetStreamId())
	result := make(chan error, 1)
	go func() {
		result <- meshcall.Call(ctx, r.Mesh, voter, Method, head, request, &edgereelv1.RelayedMessage{})
	}()
	for {
		select {
		case err := <-result:
			return err
		case message := <-s.messages:
			if err := deliver(message); err != nil {
				cancel()
				<-result //nolint:errcheck // it only reports the cancellation
				return &meshcall.Refusal{Err: err}
			}
		}
	}
}

// ServeMessage handles [MethodMessage].
func (r *Relay) ServeMessage(body []byte) ([]byte, error) {
	var relayed edgereelv1.RelayedMessage
	if err := proto.Unmarshal(body, &relayed); err != nil {
		return nil, fmt.Errorf("read a relayed message: %w", err)
	}
	found, _ := r.streams.Load(relayed.GetStreamId())
	if s, running := found.(*stream); running {
		select {
		case s.messages <- relayed.GetMessage():
			return nil, nil
		case <-s.done:
		}
	}
	return nil, errors.New("the relayed call has ended")
}

// Handler authorizes and serves a relayed call, and passes each response message to send.
type Handler func(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) error

// Serve handles a [Method] call from an edge.
func (r *Relay) Serve(ctx context.Context, edge string, body []byte, handle Handler) ([]byte, error) {
	answer := func(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message) (proto.Message, error) {
		reply := &edgereelv1.RelayedMessage{}
		return reply, handle(ctx, head, request, func(message any) error {
			encoded, err := proto.Marshal(message.(proto.Message))
			if err != nil || head.GetStreamId() == "" {
				reply.Message = encoded
				return err
			}
			return meshcall.Ask(ctx, r.Mesh, edge, MethodMessage, &edgereelv1.RelayedMessage{StreamId: head.GetStreamId(), Message: encoded}, &edgereelv1.RelayedMessage{})
		})
	}
	return meshcall.Server{NewRequest: NewRequest, Answer: answer}.Serve(ctx, body)
}

// NewRequest returns an empty request for the public procedure with the given URL path,
// or nil if there is no such procedure.
func NewRequest(path string) proto.Message {
	if method := methodOf(path); method != nil {
		return newMessage(method.Input())
	}
	return nil
}

func methodOf(path string) protoreflect.MethodDescriptor {
	name := strings.Replace(strings.TrimPrefix(path, "/"), "/", ".", 1)
	found, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(name))
	method, _ := found.(protoreflect.MethodDescriptor)
	return method
}

func newMessage(of protoreflect.MessageDescriptor) proto.Message {
	found, _ := protoregistry.GlobalTypes.FindMessageByName(of.FullName()) // generated code registers a file together with its types
	return found.New().Interface()
}
