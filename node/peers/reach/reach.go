// Package reach tests UDP connectivity between nodes in both directions and measures
// their clock skew. It does not need running nodes: two hosts that run the check at
// the same time respond to each other.
//
// The receiver of a Method call connects back to the caller before it responds, so one
// response proves both directions. Nodes handle the call with Serve, and voters check
// their own address with Monitor.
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

// Method asks a node to call back. MethodClock reads a node's clock, and every release
// supports it.
const (
	Method      = "reach"
	MethodClock = "clock"
)

// codeNoWayBack is the error code of a node that could not call back.
const codeNoWayBack = "no_way_back"

const (
	protocolVersion = 1
	// backTimeout limits the callback, and callTimeout limits the call that requests
	// it.
	backTimeout = 3 * time.Second
	callTimeout = 5 * time.Second
)

// Calls sends calls to other nodes. *transport.RPC implements it.
type Calls interface {
	Call(ctx context.Context, node, method string, body []byte) ([]byte, error)
}

// AddressChecker dials a node at its advertised address. *transport.Mesh implements
// it.
type AddressChecker interface {
	CheckAddress(ctx context.Context, node string) error
}

// Serve handles a Method call: it dials the calling node at its advertised address,
// and then responds. An existing connection would not prove that this address is
// reachable, because the caller may have opened that connection.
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

// readClock measures a node's clock offset. It calls twice, because the first call may
// include connection setup.
func readClock(ctx context.Context, calls Calls, node string, now func() time.Time) (clock, error) {
	if _, err := ask(ctx, calls, node, MethodClock, now); err != nil {
		return clock{}, err
	}
	return ask(ctx, calls, node, MethodClock, now)
}

func answerClock(now func() time.Time) ([]byte, error) {
	return proto.Marshal(&edgereelv1.ClockReply{Version: protocolVersion, UnixMs: now().UnixMilli()})
}

// clock is a measurement of how far another node's clock is ahead of ours. took is the
// round-trip time, so ahead is accurate to half of it.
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
		return clock{}, fmt.Errorf("read the response to %s: %w", method, err)
	}
	return clock{time.UnixMilli(reply.GetUnixMs()).Sub(began.Add(took / 2)), took}, nil
}

// refusal returns the error code that a node responded with, or "" if it did not
// respond.
func refusal(err error) string {
	var call *transport.CallError
	if errors.As(err, &call) && call.Answered {
		return call.Code
	}
	return ""
}
