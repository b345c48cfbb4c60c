package cli

import (
	"errors"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

func TestConfirmExclusion(t *testing.T) {
	for typed, want := range map[string]error{"2\n": nil, "y\n": errNotConfirmed, "\n": errNotConfirmed, "": errNotConfirmed} {
		var shown strings.Builder
		err := confirmExclusion(t.Context(), &streams{in: strings.NewReader(typed), err: &shown}, &exclusionReport{Players: 2, DryRun: true}, 0)
		if !errors.Is(err, want) || !strings.Contains(shown.String(), "to exclude: 2") || !strings.Contains(shown.String(), "forever") {
			t.Errorf("after %q, typing %q returns %v", &shown, typed, err)
		}
	}
}

func TestExclusionList_SaysWhenItWasNotCompared(t *testing.T) {
	list := newExclusionList([]string{"77001"}, make([]*edgereelv1.PlayerMatch, 1), &client.Error{Code: "unavailable", Err: errors.New("no leader")})
	list.players[0].noWallet = true
	if err := list.verdict(false); !errors.Is(err, errUnproved) || list.report(false).NotCompared == "" {
		t.Errorf("got %v and %+v", err, list.report(false))
	}
}
