package node_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/node/brands/brandfile"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLong_UnloadedVersion uses the rounds of a version that every voter has freed after its rollback.
func TestLong_UnloadedVersion(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := launchCluster{newClusterWith(t, serveBrowsers(t))}
		c.startEdge(t, "edge", serveBrowsers(t))
		p := c.newPlayer(t, "vera", "eu-west", 10_000)
		first := c.nodes[0].Registry().State().Releases(releaseGame)[0]
		wasm, digest := rebuilt(t, releaseGame, "withdrawn")
		must(t, c.nodes[0].Blobs().Put(digest, int64(len(wasm)), bytes.NewReader(wasm)))
		c.push(t, first, digest, wasm)
		c.move(t, 0, "approved")
		c.moveUntil(t, 0, "live")
		c.follows(t, nextVersion)

		session := c.openSession(t, p, releaseGame, "k")
		played := retried(t, c.plays(0, p).Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: 1, Mode: "base", StakeMinor: 100})
		if played.GetRoundOpen() {
			c.finish(t, 0, p, session, &openRound{step: 1, next: played.GetNextActions()})
		}
		retried(t, c.plays(0, p).CloseSession, &edgereelv1.CloseSessionRequest{Wallet: p.wallet, Session: session})
		demo := c.enter(t, c.operator, &edgereelv1.LaunchRequest{Currency: "EUR", Game: releaseGame, Mode: "demo", DemoRegion: "us-east"})
		spin := &edgereelv1.PlayRequest{Wallet: demo.wallet, Session: c.openSession(t, demo, releaseGame, "k"), Mode: "base", StakeMinor: 10}
		var bonus *edgereelv1.PlayResponse
		for !bonus.GetRoundOpen() {
			spin.Step++
			bonus = retried(t, c.plays(0, demo).Play, spin)
		}

		c.move(t, 0, "rolled_back")
		c.awaitFreed(t, digest)

		_, bearer := c.link(t, c.operator, played.GetRound())
		if round, _ := c.readLinked(t, bearer); round.GetModuleDigest() != digest.String() || !bytes.Equal(round.GetSteps()[0].GetPresentation(), played.GetPresentation()) {
			t.Errorf("the link shows {%v}", round)
		}
		proof := retried(t, edgereelv1connect.NewLobbyServiceClient(c.client(launchEdge, p.token)).ProveRound, &edgereelv1.ProveRoundRequest{Wallet: p.wallet, Round: played.GetRound()})
		keys := retried(t, c.audit(0).GetCheckpoint, &edgereelv1.GetCheckpointRequest{Shard: played.GetPosition().GetShard()}).GetKeys()
		_, records, err := verify.OpenProof([]byte(proof.GetProofJson()), keys)
		must(t, err)
		must(t, fairness.CheckRecords(records))
		if digests := c.finish(t, 0, demo, spin.GetSession(), &openRound{step: spin.GetStep(), next: bonus.GetNextActions()}); digests[digest.String()] == 0 {
			t.Errorf("the demo's round was finished on %v", digests)
		}
		c.verify(t)
	})
}

func (c *cluster) awaitFreed(t *testing.T, digest blobs.Digest) {
	t.Helper()
	for i := range c.nodes {
		poll.Schedule{Limit: 5 * time.Minute, Interval: 5 * time.Second}.NoError(t, "the version is freed", func() error {
			if slices.ContainsFunc(c.status(t, i).GetModules(), func(m *edgereelv1.ModuleStatus) bool { return m.GetDigest() == digest.String() }) {
				return fmt.Errorf("node %d lists it", i)
			}
			return nil
		})
	}
}

// A version that the voters cannot load yet stands for a table that takes minutes to open.
func TestLong_APinWaitsForItsVersion(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		p := c.newPlayer(t, "vera", "eu-west", 10_000_000)
		first := c.nodes[0].Registry().State().Releases(releaseGame)[0]
		for _, version := range []string{"2.0.0", "3.0.0", "4.0.0"} {
			wasm, digest := rebuilt(t, releaseGame, version)
			must(t, c.nodes[0].Blobs().Put(digest, int64(len(wasm)), bytes.NewReader(wasm)))
			c.pushAs(t, version, first, digest, wasm)
			for _, to := range []string{"approved", "live"} {
				retried(t, c.studio(t, 0).MoveRelease, &edgereelv1.MoveReleaseRequest{Game: releaseGame, Version: version, To: to, Person: "ben"})
			}
			c.follows(t, version)
		}
		wasm, digest := rebuilt(t, releaseGame, "2.0.0")
		c.awaitFreed(t, digest)
		for _, n := range c.nodes {
			must(t, n.Blobs().Delete(digest))
		}

		set := edgereelv1connect.NewBrandServiceClient(c.client(1, c.operator)).SetBrand
		pin, err := brandfile.ReadCatalogue(strings.NewReader(fmt.Sprintf("games: [{game: %s, version: 2.0.0}]", releaseGame)))
		must(t, err)
		pin.Operator = "acme"
		returns(t, "module_not_spread", set, pin)
		session := c.openSession(t, p, releaseGame, "before")
		c.finish(t, 0, p, session, c.leaveOpen(t, p, session))

		must(t, c.nodes[0].Blobs().Put(digest, int64(len(wasm)), bytes.NewReader(wasm)))
		retried(t, set, pin)
		retried(t, c.plays(0, p).CloseSession, &edgereelv1.CloseSessionRequest{Wallet: p.wallet, Session: session})
		session = c.openSession(t, p, releaseGame, "after")
		if digests := c.finish(t, 0, p, session, c.leaveOpen(t, p, session)); digests[digest.String()] == 0 {
			t.Errorf("the pinned round ran on %v", digests)
		}
	})
}
