// Package meshcall makes protobuf calls to other nodes.
package meshcall

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"
)

// MaxBytes limits a request and a response.
const MaxBytes = 4 << 20

// Mesh sends calls to other nodes. [transport.RPC] implements it.
type Mesh interface {
	Call(ctx context.Context, node, method string, body []byte) ([]byte, error)
}

// Ask calls method on node with req and decodes the response into reply.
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
		return fmt.Errorf("read the response to %s: %w", method, err)
	}
	return nil
}
