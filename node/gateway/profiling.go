package gateway

import (
	"bytes"
	"context"
	"fmt"
	"runtime/pprof"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

// This file implements ProfilingService. It is part of the public API, because the admin
// address has no authentication.

const maxDurationMS = 60_000

// Service profiles this process. It costs nothing between calls.
type Service struct{}

// CollectProfiles returns a CPU profile if one is requested, and the heap and goroutine profiles.
func (Service) CollectProfiles(ctx context.Context, req *edgereelv1.CollectProfilesRequest) (*edgereelv1.CollectProfilesResponse, error) {
	if req.GetCpuMs() < 0 || req.GetCpuMs() > maxDurationMS {
		return nil, api.Refuse("invalid", "cpu_ms must be between 0 and %d", maxDurationMS)
	}
	res := &edgereelv1.CollectProfilesResponse{}
	if req.GetCpuMs() > 0 {
		data, err := recordCPU(ctx, time.Duration(req.GetCpuMs())*time.Millisecond)
		if err != nil {
			return nil, err
		}
		res.Profiles = append(res.Profiles, &edgereelv1.RuntimeProfile{Kind: "cpu", Data: data})
	}
	for _, kind := range []string{"heap", "goroutine"} {
		var out bytes.Buffer
		if err := pprof.Lookup(kind).WriteTo(&out, 0); err != nil { // a text format could show functions' arguments
			return nil, fmt.Errorf("write the %s profile: %w", kind, err)
		}
		res.Profiles = append(res.Profiles, &edgereelv1.RuntimeProfile{Kind: kind, Data: out.Bytes()})
	}
	return res, nil
}

func recordCPU(ctx context.Context, duration time.Duration) ([]byte, error) {
	var out bytes.Buffer
	if err := pprof.StartCPUProfile(&out); err != nil {
		return nil, api.Refuse("overloaded", "this node is already recording a CPU profile")
	}
	wait.For(ctx, duration)
	pprof.StopCPUProfile()
	return out.Bytes(), ctx.Err()
}
