package gateway

import (
	"context"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/leader"
)

// servedBelowFloor lists the services with which an administrator inspects and repairs a cluster.
var servedBelowFloor = []string{
	edgereelv1connect.AuditServiceName, edgereelv1connect.ClusterServiceName, edgereelv1connect.TelemetryServiceName, edgereelv1connect.UpgradeServiceName,
}

// refuseBelowFloor keeps calls away from leaders that are too old for them.
func (g *Gateway) refuseBelowFloor(next connect.ServerFunc) connect.ServerFunc {
	if g.cfg.CheckFloor == nil {
		return next
	}
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		if err := g.cfg.CheckFloor(); err != nil {
			if service, _, _ := strings.Cut(strings.TrimPrefix(spec.Procedure, "/"), "/"); !slices.Contains(servedBelowFloor, service) {
				return leader.APIError(err)
			}
		}
		return next(ctx, spec, stream)
	}
}
