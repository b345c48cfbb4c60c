// Package reach tells whether the nodes of a cluster reach each other on UDP, both ways,
// and how far their clocks are apart. It needs no running node: two hosts that look at the
// same time find each other.
//
// A call of Method makes the other side call back before it answers, so that one answer
// proves both ways. Nodes serve it with Serve, and voters watch their own address with Monitor.
package reach

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/transport"
)

// Method asks a node to call back; MethodClock is that call, which every release answers.
const (
	Method      = "reach"
	MethodClock = "clock"
)

// codeNoWayBack is the answer of a node that could not call back.
const codeNoWayBack = "no_way_back"

const (
	protocolVersion = 1
	// backTimeout bounds the call back, callTimeout the one that asks for it.
	backTimeout = 3 * time.Second
	callTimeout = 5 * time.Second
)

// Calls are the calls between nodes, a *transport.RPC.
type Calls interface {
	Call(ctx context.Context, node, method string, body []byte) ([]byte, error)
}

// AddressChecker dials a node at its advertised address. *transport.Mesh is one.
type AddressChecker interface {
	CheckAddress(ctx context.Context, node string) error
}

// Serve responds to a call of Method after it has dialed the caller. An open connection
// would prove nothing, because it may use the return path.
func Serve(ctx context.Context, mesh AddressChecker, node string, now func() time.Time) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, backTimeout)
	defer cancel()
	if err := mesh.CheckAddress(ctx, node); err != nil {
		return nil, &transport.CodeError{Code: codeNoWayBack, Err: err}
	}
	return answerClock(now)
}

func callBack(ctx context.Context, calls Calls, node string, now func() time.Time) (clock, error) {
	ctx, cancel := context.WithTimeout(ctx, backTimeout)
	defer cancel()
	c, err := readClock(ctx, calls, node, now)
	if err != nil {
		return clock{}, &transport.CodeError{Code: codeNoWayBack, Err: err}
	}
	return c, nil
}

// readClock asks twice: the first call may have to wait for a connection.
func readClock(ctx context.Context, calls Calls, node string, now func() time.Time) (clock, error) {
	if _, err := ask(ctx, calls, node, MethodClock, now); err != nil {
		return clock{}, err
	}
	return ask(ctx, calls, node, MethodClock, now)
}

func answerClock(now func() time.Time) ([]byte, error) {
	return proto.Marshal(&edgereelv1.ClockReply{Version: protocolVersion, UnixMs: now().UnixMilli()})
}

// clock is how far another node's clock is ahead of this one's. The answer took as long as
// took, so that ahead is right to half of that.
type clock struct{ ahead, took time.Duration }

func ask(ctx context.Context, calls Calls, node, method string, now func() time.Time) (clock, error) {
	body, err := proto.Marshal(&edgereelv1.ClockRequest{Version: protocolVersion})
	if err != nil {
		return clock{}, fmt.Errorf("encode %s: %w", method, err)
	}
	began := now()
	raw, err := calls.Call(ctx, node, method, body)
	if err != nil {
		return clock{}, err
	}
	took := now().Sub(began)
	var reply edgereelv1.ClockReply
	if err := proto.Unmarshal(raw, &reply); err != nil {
		return clock{}, fmt.Errorf("read the answer to %s: %w", method, err)
	}
	return clock{time.UnixMilli(reply.GetUnixMs()).Sub(began.Add(took / 2)), took}, nil
}

// refusal gives the code of a node's answer, empty where it did not answer.
func refusal(err error) string {
	var call *transport.CallError
	if errors.As(err, &call) && call.Answered {
		return call.Code
	}
	return ""
}
