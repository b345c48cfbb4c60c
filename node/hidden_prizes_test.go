package node_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// prizeGame is made by newPrizeGame in the tests of package gate.
type prizeGame struct {
	Boxes    int
	Manifest *gamelogic.Manifest
	Wasm     []byte
}

const (
	prizeStakeMinor = 10
	prizePick       = 2
	prizeNext       = 3
)

func TestHiddenPrizes(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	text, err := os.ReadFile("../gamelogic/gate/testdata/prize-games.json")
	must(t, err)
	var games []prizeGame
	must(t, json.Unmarshal(text, &games))
	honest := kitExample(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := launchCluster{newClusterWith(t, serveBrowsers(t))}
		c.startEdge(t, "edge", serveBrowsers(t))
		// The first two games were checked by an earlier release. The last one's report is a lie, so
		// it gets the responses that every game used to get.
		for i, hiddenDraws := range []string{"", "", "secret", "harmless"} {
			c.releasePrizeGame(t, games[i], hiddenDraws)
		}
		c.releasePrizeGame(t, honest, "harmless")
		for _, g := range []prizeGame{games[0], games[2]} { // the second has two steps before its pick
			loopback.Step(t, g.Manifest.ID, func(t *testing.T) {
				if s := c.snoop(t, g); len(s.gains()) > 0 {
					t.Errorf("the player found the prize in %d of %d rounds, and gains from %q", s.found, snoopedRounds, s.gains())
				}
			})
		}
		loopback.Step(t, "without secrecy", func(t *testing.T) {
			s := c.snoop(t, games[3])
			gains := strings.Join(s.gains(), "\n")
			for _, want := range []string{"Play.draws_digest predicts", "LookUpStep.draws_digest predicts", "Play.position.receipt_salt has the salt"} {
				if !strings.Contains(gains, want) {
					t.Errorf("want %q in the gains:\n%s", want, gains)
				}
			}
		})
		loopback.Step(t, "after the round", func(t *testing.T) {
			c.testSecretsAfterTheRound(t, c.newPlayer(t, "patient", "eu-west", 1000), games[0])
		})
		loopback.Step(t, "demo", func(t *testing.T) {
			c.testSecretsAfterTheRound(t, c.enter(t, c.operator, &edgereelv1.LaunchRequest{Currency: "EUR", Game: games[0].Manifest.ID, Mode: "demo"}), games[0])
		})
		loopback.Step(t, "a brand's auditor", func(t *testing.T) { c.testAuditorWaitsForTheRound(t, games[2].Manifest.ID) })
		loopback.Step(t, "honest games", func(t *testing.T) { c.testWithholdsNothing(t, "ember-vault", "comet-spins", honest.Manifest.ID) })
	})
}

// kitExample returns a game with a pick, whose prize is drawn only when it is picked.
func kitExample(t *testing.T) prizeGame {
	t.Helper()
	wasm, err := os.ReadFile("../sdk/c/example/example.wasm")
	must(t, err)
	host, err := gamelogic.NewHost(t.Context(), gamelogic.HostConfig{Allow: [][32]byte{sha256.Sum256(wasm)}})
	must(t, err)
	defer host.Close()
	m, err := host.Load(t.Context(), wasm)
	must(t, err)
	return prizeGame{Manifest: m.Manifest(), Wasm: wasm}
}

// releasePrizeGame makes a game live, with a report that has only what decides its secrecy.
func (c launchCluster) releasePrizeGame(t *testing.T, g prizeGame, hiddenDraws string) {
	t.Helper()
	store := func(data []byte) registry.Digest {
		digest := sha256.Sum256(data)
		must(t, c.nodes[0].Blobs().Put(digest, int64(len(data)), bytes.NewReader(data)))
		return digest
	}
	report, err := (&gate.Report{Kind: gate.ReportKind, Schema: gate.ReportVersion, Modes: []gate.Mode{
		{Mode: "base", StakeMinor: prizeStakeMinor, Exact: &gate.Exact{Countable: true, RTPOptimal: "21/25"}, HiddenDraws: hiddenDraws},
	}}).JSON()
	must(t, err)
	state := c.nodes[0].Registry().State
	poll.Until(t, "the built-in releases", time.Minute, func() bool { return len(state().Releases(releaseGame)) > 0 })
	builtin, r, key := state().Releases(releaseGame)[0], registry.Declared(g.Manifest), sha256.Sum256(g.Wasm)
	r.Studio, r.KeyID, r.Kind, r.Profile, r.MeterVersion, r.FuelPerStep = "prizes", registry.KeyID(key[:]), builtin.Kind, builtin.Profile, builtin.MeterVersion, builtin.FuelPerStep
	r.Module, r.ModuleBytes, r.Envelope, r.ParSheet = store(g.Wasm), int64(len(g.Wasm)), store(key[:]), builtin.ParSheet
	for _, op := range []registry.Op{
		{Person: "root", AddKey: &registry.AddKey{Studio: r.Studio, PublicKey: key[:]}},
		{ID: r.Game, Person: "ann", Draft: &registry.DraftOp{Release: r}},
		{Person: "ann", Verdict: &registry.Verdict{Game: r.Game, Version: r.Version, Attempt: r.Game, Passed: true, Report: store(report)}},
	} {
		returns(t, "", c.nodes[0].Registry().Submit, op)
	}
	for _, to := range []string{"approved", "live"} {
		retried(t, c.studio(t, 0).MoveRelease, &edgereelv1.MoveReleaseRequest{Game: r.Game, Version: r.Version, To: to, Person: "ben", Reason: "test"})
	}
	poll.Until(t, "the release on every voter", time.Minute, func() bool {
		for i, n := range c.nodes {
			if n.Builds(c.configs[i].Shards[i].ID, r.Game).Live.Version == "" || !n.Blobs().Has(sha256.Sum256(report)) {
				return false
			}
		}
		return true
	})
}

// The game must offer its pick in the second step.
func (c launchCluster) testSecretsAfterTheRound(t *testing.T, p player, g prizeGame) {
	plays := c.plays(launchEdge, p)
	session := c.openSessionAt(t, launchEdge, p, g.Manifest.ID, "k")
	spin := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: 1, Mode: "base", StakeMinor: prizeStakeMinor}
	lookUp := &edgereelv1.LookUpStepRequest{Wallet: p.wallet, Session: session, Step: 1}
	first := retried(t, plays.Play, spin)
	if found := returns(t, "", plays.LookUpStep, lookUp); !proto.Equal(found, first) || first.GetDrawsDigest()+first.GetPosition().GetReceiptSalt() != "" {
		t.Errorf("the step of an open round is %v, and is looked up as %v", first, found)
	}
	last := returns(t, "", plays.Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: 2, Action: prizePick})
	// The next round is open during the lookup.
	retried(t, plays.Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: 3, Mode: "base", StakeMinor: prizeStakeMinor})
	for _, step := range []*edgereelv1.PlayResponse{last, returns(t, "", plays.LookUpStep, lookUp)} {
		if salt := step.GetPosition().GetReceiptSalt(); step.GetDrawsDigest() == "" || salt == "" || salt == wallet.LeafSalt(wallet.Hash{}, 0).String() {
			t.Errorf("a step of a closed round lacks its digest or a random salt: %v", step)
		}
	}
	if again := returns(t, "", plays.Play, spin); !proto.Equal(again, first) {
		t.Errorf("the retry returned %v, want %v", again, first)
	}
}

func (c launchCluster) testAuditorWaitsForTheRound(t *testing.T, secretGame string) {
	token, err := c.issuer(t, cluster1, 0).Personal("acme", "ida", []string{"auditor"}, 0, time.Hour)
	must(t, err)
	brand, p := edgereelv1connect.NewAuditServiceClient(c.client(0, token)), c.newPlayer(t, "audited", "eu-west", 100_000)
	expect := func(auditor edgereelv1connect.AuditServiceClient, step *edgereelv1.PlayResponse, readable bool) {
		t.Helper()
		at := step.GetPosition()
		retried(t, auditor.HashAt, &edgereelv1.HashAtRequest{Shard: at.GetShard(), ShardSeq: at.GetShardSeq()})
		stream, err := auditor.ReadJournal(t.Context(), &edgereelv1.ReadJournalRequest{Shard: at.GetShard(), FromSeq: at.GetShardSeq(), ToSeq: at.GetShardSeq()})
		must(t, err)
		defer stream.Close()
		page, err := stream.Receive()
		must(t, err)
		if e := page.GetEntries()[0]; len(e.GetLeaf()) == 0 || readable != (len(e.GetInput())+len(e.GetResult())+len(e.GetSalt()) > 0) {
			t.Errorf("want readable = %t, got the record %v", readable, e)
		}
		returns(t, map[bool]string{false: "round_open"}[readable], auditor.ExportRound, &edgereelv1.ExportRoundRequest{Round: step.GetRound()})
	}
	play := c.plays(0, p).Play
	req := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: c.openSession(t, p, secretGame, "k"), Step: 1, Mode: "base", StakeMinor: prizeStakeMinor}
	first := retried(t, play, req)
	expect(brand, first, false)
	expect(c.audit(0), first, true)
	honest := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: c.openSession(t, p, "comet-spins", "c"), Step: 1, Mode: "buy", StakeMinor: 10}
	expect(brand, retried(t, play, honest), true)

	step := first
	for step.GetRoundOpen() {
		next := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: req.GetSession(), Step: step.GetStep() + 1, Action: prizeNext}
		if step.GetNextActions() == 1<<prizePick {
			next.Action = prizePick
		}
		step = returns(t, "", play, next)
	}
	expect(brand, step, true)
	req.Step = step.GetStep() + 1
	expect(brand, retried(t, play, req), false)
	expect(brand, first, true)
}

func (c launchCluster) testWithholdsNothing(t *testing.T, games ...string) {
	p := c.newPlayer(t, "plain", "eu-west", 100_000)
	for _, game := range games {
		buy := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: c.openSession(t, p, game, game), Step: 1, Mode: "buy", StakeMinor: 10}
		if step := retried(t, c.plays(launchEdge, p).Play, buy); !step.GetRoundOpen() || step.GetDrawsDigest() == "" || step.GetPosition().GetReceiptSalt() == "" {
			t.Errorf("%s returned %v", game, step)
		}
	}
}
