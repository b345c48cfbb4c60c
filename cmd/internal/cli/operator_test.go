package cli

import (
	"context"
	"errors"
	"slices"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

func TestSendBrandChange_NamesOnlyWhatTheNodeAsksFor(t *testing.T) {
	const needed = "min_cycle_ms"
	for allowed, want := range map[string][][]string{needed: {nil, {needed}}, "max_stake": {nil}} {
		var sent [][]string
		send := func(_ context.Context, req *edgereelv1.SetBrandRequest) (*edgereelv1.SetBrandResponse, error) {
			if sent = append(sent, req.GetAllowRemoval()); !slices.Contains(req.GetAllowRemoval(), needed) {
				return nil, &client.Error{Code: "invalid", Err: errors.New("the change would remove " + needed)}
			}
			return &edgereelv1.SetBrandResponse{}, nil
		}
		_, err := sendBrandChange(t.Context(), send, &edgereelv1.SetBrandRequest{AllowRemoval: []string{"games/comet-spins/paused", allowed}})
		if !slices.EqualFunc(sent, want, slices.Equal) || (err == nil) != (allowed == needed) {
			t.Errorf("with %s allowed, the requests named %q and ended with %v; want %q", allowed, sent, err, want)
		}
	}
}
