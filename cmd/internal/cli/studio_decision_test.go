package cli

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// olderNode responds to a decision as a node of v0.9.0 does, after an upgraded one has served the read.
type olderNode struct {
	release *edgereelv1.Release
	// recordedAs, if set, is the author of the next step, and the response is then lost.
	recordedAs string
}

func (n *olderNode) Release(context.Context, string, string) (*edgereelv1.GetReleaseResponse, error) {
	return &edgereelv1.GetReleaseResponse{Release: proto.CloneOf(n.release)}, nil
}

func (n *olderNode) Releases(context.Context, string) (*edgereelv1.ListReleasesResponse, error) {
	return &edgereelv1.ListReleasesResponse{Releases: []*edgereelv1.Release{proto.CloneOf(n.release)}}, nil
}

func (n *olderNode) Move(_ context.Context, req *edgereelv1.MoveReleaseRequest) (*edgereelv1.Release, error) {
	if req.GetEtag() != "" {
		return nil, &client.Error{Effect: client.NotApplied, Code: "unknown_field"}
	}
	n.release.State = req.GetTo()
	step := &edgereelv1.ReleaseStep{State: req.GetTo(), Person: n.recordedAs, Reason: req.GetReason()}
	n.release.History = append(n.release.History, step)
	if n.recordedAs != "" {
		return nil, &client.Error{Effect: client.Unknown, Code: "wrong_state"}
	}
	return n.release, nil
}

func TestDecide_AtANodeThatHasNotBeenUpgraded(t *testing.T) {
	for name, c := range map[string]struct {
		etag, recordedAs, wantErr, wantState string
	}{
		"a rollback":          {wantState: "rolled_back"},
		"a lost response":     {recordedAs: "ben", wantState: "rolled_back"},
		"someone else's step": {recordedAs: "cy", wantErr: "unknown", wantState: "rolled_back"},
		"an explicit etag":    {etag: "e1", wantErr: "cannot compare an etag", wantState: "canary"},
	} {
		node := &olderNode{release: exampleRelease(), recordedAs: c.recordedAs}
		node.release.Etag = "e1"
		m := moveFlags{Name: releaseName{"comet-spins", "1.1.0"}, personFlags: personFlags{"ben", "same"}, ETag: c.etag}
		_, err := m.decide(t.Context(), &streams{err: io.Discard}, node, &edgereelv1.MoveReleaseRequest{To: "rolled_back"})
		rightErr := err == nil && c.wantErr == "" || err != nil && c.wantErr != "" && strings.Contains(err.Error(), c.wantErr)
		if !rightErr || node.release.GetState() != c.wantState {
			t.Errorf("%s: %v, and the release is %s", name, err, node.release.GetState())
		}
	}
}

func TestAskYesOrNo(t *testing.T) {
	for typed, want := range map[string]error{
		"y\n": nil, "YES\n": nil, "\n": errNotConfirmed, "no\n": errNotConfirmed, "": errNotConfirmed,
	} {
		var said strings.Builder
		err := askYesOrNo(t.Context(), &streams{in: strings.NewReader(typed), err: &said}, "It is live.")
		if !errors.Is(err, want) || said.String() != "It is live. Continue? [y/N] " {
			t.Errorf("%q: %v after %q", typed, err, &said)
		}
	}
}

// A corrected version is promoted while the game is halted.
func TestFollows_AHaltedShard(t *testing.T) {
	shard := &edgereelv1.ShardRelease{LiveVersion: "1.1.0", Halted: true}
	for to, want := range map[string]bool{"live": true, "rolled_back": false} {
		if got := follows(shard, &edgereelv1.MoveReleaseRequest{Version: "1.1.0", To: to}); got != want {
			t.Errorf("%s: got %t", to, got)
		}
	}
}
