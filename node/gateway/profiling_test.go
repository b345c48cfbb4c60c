package gateway

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"runtime/pprof"
	"testing"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestCollectProfiles(t *testing.T) {
	collect := func(ctx context.Context, cpuMS int64) ([]*edgereelv1.RuntimeProfile, error) {
		res, err := Service{}.CollectProfiles(ctx, &edgereelv1.CollectProfilesRequest{CpuMs: cpuMS})
		return res.GetProfiles(), err
	}
	if _, err := collect(t.Context(), 60_001); api.DetailOf(err).GetCode() != "invalid" {
		t.Errorf("more than a minute: %v", err)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := collect(canceled, 60_000); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled call: %v", err)
	}
	if err := pprof.StartCPUProfile(io.Discard); err != nil {
		t.Fatal(err)
	}
	if _, err := collect(t.Context(), 1); api.DetailOf(err).GetCode() != "overloaded" {
		t.Errorf("a second CPU profile: %v", err)
	}
	pprof.StopCPUProfile()

	profiles, err := collect(t.Context(), 1)
	if err != nil || len(profiles) != 3 {
		t.Fatalf("%d profiles, %v", len(profiles), err)
	}
	for i, want := range []string{"nanoseconds", "inuse_space", "TestCollectProfiles"} {
		zipped, err := gzip.NewReader(bytes.NewReader(profiles[i].GetData()))
		if err != nil {
			t.Fatal(err)
		}
		if data, err := io.ReadAll(zipped); err != nil || !bytes.Contains(data, []byte(want)) {
			t.Errorf("the %s profile lacks %q: %v", profiles[i].GetKind(), want, err)
		}
	}
}
