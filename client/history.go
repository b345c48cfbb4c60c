package client

import (
	"context"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// writeOffCall leaves the voters time to search their archives.
const writeOffCall = 30 * time.Second

// WriteOff declares that journal segments are permanently lost. It requires the admin role.
func (n *NodeCaller) WriteOff(ctx context.Context, request *edgereelv1.WriteOffRequest) (*edgereelv1.WriteOffResponse, error) {
	op := oneAttempt("write_off")
	op.timeout = writeOffCall
	return invoke(ctx, &n.handle, op, (*node).WriteOff, request)
}
