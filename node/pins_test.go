package node_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/brands/brandfile"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestBrands_PinAndOneGameAtATime(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		set := edgereelv1connect.NewBrandServiceClient(c.client(1, c.operator)).SetBrand
		pin := func(version string) *setBrand {
			req, err := brandfile.ReadCatalogue(strings.NewReader(fmt.Sprintf("games: [{game: harbor-lines}, {game: %s, version: %s}]", releaseGame, version)))
			must(t, err)
			return &setBrand{Operator: "acme", Catalogue: req.GetCatalogue(), AllowRemoval: []string{"games/" + releaseGame + "/version"}}
		}
		profile, err := brandfile.ReadProfile(strings.NewReader("{name: one, game_switch_ms: 10000}"))
		must(t, err)
		poll.Value(t, "ledger version 8", patience, func(ctx context.Context) (*edgereelv1.SetBrandResponse, error) {
			return set(ctx, &setBrand{Operator: "acme", Profile: profile.GetProfile()})
		})
		p := c.newPlayer(t, "vera", "eu-west", 10_000_000)
		session, first := c.openSession(t, p, releaseGame, "k"), c.nodes[0].Registry().State().Releases(releaseGame)[0]
		expectListed := func(version string, enabled bool) {
			t.Helper()
			poll.Value(t, "the lobby follows", patience, func(ctx context.Context) (bool, error) {
				res, err := c.plays(2, p).ListGames(ctx, &edgereelv1.ListGamesRequest{})
				if err == nil && !slices.ContainsFunc(res.GetGames(), func(g *edgereelv1.Game) bool {
					return g.GetId() == releaseGame && g.GetVersion() == version && g.GetEnabled() == enabled
				}) {
					err = fmt.Errorf("it lists %v", res)
				}
				return true, err
			})
		}

		returns(t, "", set, pin(first.Version))
		wasm, digest := rebuilt(t, releaseGame, "uncertified")
		must(t, c.nodes[0].Blobs().Put(digest, int64(len(wasm)), bytes.NewReader(wasm)))
		c.push(t, first, digest, wasm)
		c.move(t, 1, "approved")
		returns(t, "invalid", set, pin(nextVersion))
		c.move(t, 1, "live")
		c.follows(t, nextVersion)
		expectListed(first.Version, true)
		open := c.leaveOpen(t, p, session)
		shown := returns(t, "", c.studio(t, 2).GetRelease, &edgereelv1.GetReleaseRequest{Game: releaseGame, Version: first.Version})
		if !shown.GetRelease().GetPinned() || !slices.Equal(shown.GetShards()[0].GetPinnedVersions(), []string{first.Version}) {
			t.Errorf("the pinned release is shown as %v", shown)
		}

		// The player closes the tab during the round, and opens another game through another node.
		other := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: c.openSession(t, p, "harbor-lines", "other"), Step: 1, Mode: "base", StakeMinor: 100}
		_, err = c.plays(2, p).Play(t.Context(), other)
		if api.DetailOf(err).GetCode() != "other_game_active" {
			t.Fatalf("a second game got %v", err)
		}
		<-time.After(time.Until(time.UnixMilli(api.DetailOf(err).GetResumeAtMs())))
		returns(t, "", c.plays(2, p).Play, other)

		returns(t, "", c.studio(t, 0).MoveRelease, &edgereelv1.MoveReleaseRequest{Game: releaseGame, Version: first.Version, To: "retired", Person: "ben", Reason: "a defect"})
		expectListed(first.Version, false)
		if digests := c.finish(t, 1, p, session, open); len(digests) != 1 || digests[first.Module.String()] == 0 {
			t.Errorf("the pinned round ran on %v", digests)
		}
		returns(t, "invalid", set, pin(first.Version))
		returns(t, "", set, pin(nextVersion))
		returns(t, "", set, &setBrand{Operator: "acme", ProfileName: "none"})
		expectListed(nextVersion, true)
		if digests := c.anotherRound(t, 1, p, session, open.step); digests[digest.String()] == 0 {
			t.Errorf("after the pin moved, a round ran on %v", digests)
		}
		c.verify(t)
	})
}
