package client

import (
	"context"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// profileDownload is the time that a busy node gets to encode and send its profiles.
const profileDownload = 30 * time.Second

// CollectProfiles returns profiles of the node's process for `go tool pprof`. It requires the
// admin role, and takes as long as the requested CPU profile.
func (n *NodeCaller) CollectProfiles(ctx context.Context, request *edgereelv1.CollectProfilesRequest) ([]*edgereelv1.RuntimeProfile, error) {
	op := oneAttempt("collect_profiles")
	op.timeout = time.Duration(request.GetCpuMs())*time.Millisecond + profileDownload
	res, err := invoke(ctx, &n.handle, op, (*node).CollectProfiles, request)
	return res.GetProfiles(), err
}
