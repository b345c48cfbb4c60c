// Package meshcall asks another node a question in protobuf.
package meshcall

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/transport"
)

// Mesh reaches other nodes; [transport.RPC] does.
type Mesh interface {
	Call(ctx context.Context, node, method string, body []byte) ([]byte, error)
}

// Ask sends req to a method of a node and reads the answer into reply.
func Ask(ctx context.Context, mesh Mesh, node, method string, req, reply proto.Message) error {
	body, err := proto.Marshal(req)
	if err != nil {
		return fmt.Errorf("encode %s: %w", method, err)
	}
	raw, err := mesh.Call(ctx, node, method, body)
	if err != nil {
		return err
	}
	if err := proto.Unmarshal(raw, reply); err != nil {
		return fmt.Errorf("read the answer to %s: %w", method, err)
	}
	return nil
}

// OlderBuild says whether a call failed because the node does not know its method.
func OlderBuild(err error) bool {
	failed, ok := errors.AsType[*transport.CallError](err)
	return ok && failed.Code == transport.CodeNoHandler
}
