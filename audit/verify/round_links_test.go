package verify

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/memjournal"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// casino is a world with many wallets, whose games a, b and c have made-up outcomes.
type casino struct {
	*world

	cfg Config
}

func newCasino(t *testing.T, version uint8) *casino {
	t.Helper()
	return newCasinoOn(t, version, 1)
}

func newCasinoOn(t *testing.T, version uint8, shard uint32) *casino {
	t.Helper()
	w := &world{t: t, games: &evaluator{}, copies: map[string]*copyOf{}, down: map[string]bool{}, seeds: openSeeds{}}
	for _, name := range nodeNames {
		w.copies[name] = &copyOf{shard: wallet.New()}
		w.copies[name].tree = memjournal.RunTree(t, tree.Config{Journal: w.copies[name]})
	}
	w.apply(&wallet.Genesis{Cluster: "c", Shard: shard, Epoch: 1})
	w.apply(&wallet.Activate{Version: version})
	w.apply(&wallet.Clock{ReadingsMS: []int64{1_700_000_000_000}})
	for _, operator := range []string{"acme", "rival"} {
		w.apply(&wallet.Operator{Operator: operator, Jurisdiction: "test"})
	}
	for _, game := range []string{"a", "b", "c"} {
		w.apply(&wallet.Catalogue{
			Game: game, Version: "1", Digest: wallet.Hash{game[0]}, Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 100,
			Modes: []wallet.Mode{{Name: "base", CostX100: 100, MaxWinX: 10_000}},
		})
	}
	c := &casino{world: w, cfg: Config{Client: w.reach(), Nodes: nodeNames, Token: "t"}}
	t.Cleanup(func() { _ = c.cfg.Client.Close() })
	return c
}

func (c *casino) open(operator string, number byte) wallet.ID {
	id := wallet.ID{number, 1}
	c.apply(&wallet.OpenWallet{Operator: operator, Currency: "EUR", Wallet: id})
	c.deposit(operator, id)
	return id
}

func (c *casino) deposit(operator string, id wallet.ID) {
	c.apply(&wallet.Deposit{Cash: wallet.Cash{Operator: operator, Wallet: id, TransactionID: fmt.Sprint(c.now), AmountMinor: 1_000_000, Currency: "EUR"}})
}

var byPlayer = wallet.Meta{Actor: "player"}

func seedFor(session uint64) [32]byte { return [32]byte{7, byte(session), byte(session >> 8)} }

func (c *casino) nextSession(id wallet.ID) wallet.SessionBasis {
	c.t.Helper()
	basis, _, err := c.copies["eu"].shard.PrepareSession(id, "unused", "c")
	if err != nil {
		c.t.Fatal(err)
	}
	return basis
}

func (c *casino) commit(id wallet.ID) {
	next := c.nextSession(id)
	c.apply(&wallet.CommitSeed{
		Meta: byPlayer, Wallet: id, Session: next.Session, Epoch: next.Epoch, Commitment: wallet.SeedCommitment(seedFor(next.Session)), Sealed: []byte{1}, KeyID: "k",
	})
}

// sit opens a session of game a or b.
func (c *casino) sit(id wallet.ID, game, clientSeed string) {
	next := c.nextSession(id)
	c.seeds[next.Session] = seedFor(next.Session)
	algorithm := uint32(1)
	if c.copies["eu"].shard.Head().Version >= 8 {
		algorithm = 2
	}
	c.apply(&wallet.OpenSession{
		Meta: byPlayer, Wallet: id, Key: fmt.Sprint(next.Session), Game: game, ClientSeed: clientSeed, Session: next.Session, Epoch: next.Epoch, Algorithm: algorithm,
		Commitment: wallet.SeedCommitment(seedFor(next.Session)), Sealed: []byte{1}, KeyID: "k",
	})
}

func (c *casino) sessionOf(id wallet.ID, game string) *wallet.SessionView {
	v, _ := c.copies["eu"].shard.View(id)
	if i := slices.IndexFunc(v.Sessions, func(s wallet.SessionView) bool { return s.Game == game }); i >= 0 {
		return &v.Sessions[i]
	}
	return nil
}

func (c *casino) prepare(id wallet.ID, game string) (wallet.PlayRequest, wallet.Basis) {
	c.t.Helper()
	s := c.sessionOf(id, game)
	req := wallet.PlayRequest{Wallet: id, Session: s.Session, Step: s.NextStep}
	if s.Round == nil {
		req.Mode, req.StakeMinor = "base", 10
	}
	ev, _, err := c.copies["eu"].shard.PreparePlay(req)
	if err != nil {
		c.t.Fatal(err)
	}
	return req, ev.Basis
}

// spin plays one step, and returns its round.
func (c *casino) spin(id wallet.ID, game string, closes bool) wallet.Ref {
	op := &wallet.Play{Meta: byPlayer, WinMinor: 1, Closed: closes, Presentation: []byte("shown")}
	if op.PlayRequest, op.Basis = c.prepare(id, game); !closes {
		op.NextActions, op.State = 1, []byte("hidden")
	}
	return wallet.Ref{Wallet: id, Number: c.apply(op).Round}
}

// fail makes a game's module fail in the next step.
func (c *casino) fail(id wallet.ID, game string) wallet.Ref {
	op := &wallet.Incident{Meta: byPlayer, Trap: "trap"}
	op.PlayRequest, op.Basis = c.prepare(id, game)
	return wallet.Ref{Wallet: id, Number: c.apply(op).Round}
}

func (c *casino) refund(round wallet.Ref) { c.resolve(round, wallet.Refund) }

func (c *casino) resolve(round wallet.Ref, how wallet.Resolution) {
	for _, person := range []string{"ann", "ben"} {
		c.apply(&wallet.Resolve{Meta: wallet.Meta{Actor: "token:acme", Reason: "fraud?"}, Wallet: round.Wallet, Round: round.Number, Approver: person, Resolution: how})
	}
}

func (c *casino) leave(id wallet.ID, game string) {
	s := c.sessionOf(id, game).Session
	c.apply(&wallet.CloseSession{Meta: byPlayer, Wallet: id, Session: s, Seed: seedFor(s)})
}

// visit plays a whole session of game a. It returns the last round, which has three steps.
func (c *casino) visit(id wallet.ID, clientSeed string, rounds int, between func()) wallet.Ref {
	c.commit(id)
	between()
	c.sit(id, "a", clientSeed)
	var round wallet.Ref
	for step := range rounds + 2 {
		between()
		round = c.spin(id, "a", step < rounds-1 || step == rounds+1)
	}
	between()
	c.leave(id, "a")
	return round
}

// reads returns how many records the nodes have read since the previous call.
func (c *casino) reads() (n int) {
	for _, replica := range c.copies {
		n, replica.got, replica.scanned = n+replica.got+replica.scanned, 0, 0
	}
	return n
}

func (c *casino) round(ref wallet.Ref) *record.Round {
	c.t.Helper()
	r, err := Round(c.t.Context(), c.cfg, ref.String())
	if err != nil {
		c.t.Fatalf("round %d: %v", ref.Number, err)
	}
	return r
}

// makeUnreadable makes every node refuse to read a range.
func (w *world) makeUnreadable(lost journal.Range, err error) {
	for _, replica := range w.copies {
		replica.unreadable, replica.unreadErr = lost, err
	}
}

// scanned extracts a round from all records.
func (c *casino) scanned(ref wallet.Ref) *record.Round {
	c.t.Helper()
	x := &extract{want: ref}
	for _, r := range c.copies["eu"].records {
		if err := x.next(&edgereelv1.JournalEntry{ShardSeq: r.Seq, Input: r.Input, Result: r.Result}); err != nil {
			c.t.Fatal(err)
		}
	}
	return &x.round
}

// playAtRandom interleaves two games, payments and another wallet, and returns the last round's number.
func (c *casino) playAtRandom(random *rand.Rand, id, other wallet.ID, actions int) (rounds uint64) {
	game := "a"
	for range actions {
		if random.IntN(12) == 0 {
			game = map[string]string{"a": "b", "b": "a"}[game]
		}
		switch s, dice := c.sessionOf(id, game), random.IntN(100); {
		case dice < 5:
			c.deposit("acme", id)
		case dice < 15:
			c.deposit("rival", other)
		case dice < 19:
			c.commit(id)
		case s == nil:
			c.sit(id, game, fmt.Sprint("luck ", c.nextSession(id).Session*2/3))
		case dice < 25 && s.Round == nil:
			c.leave(id, game)
		default:
			rounds = max(rounds, c.spin(id, game, random.IntN(3) == 0).Number)
		}
	}
	return rounds
}

func TestRound_LinksFindWhatAScanFinds(t *testing.T) {
	tier.CI(t)
	for version := uint8(5); version <= wallet.Version; version++ {
		c := newCasino(t, version)
		id, other := c.open("acme", 1), c.open("rival", 2)
		random := rand.New(rand.NewPCG(uint64(version), 1))
		c.playAtRandom(random, id, other, 350)
		c.apply(&wallet.NewEpoch{Cluster: "d", Epoch: 2})
		for _, game := range []string{"a", "b"} {
			if s := c.sessionOf(id, game); s != nil {
				c.refund(wallet.Ref{Wallet: id, Number: s.Round.Round})
			}
		}
		rounds := c.playAtRandom(random, id, other, 150)
		for _, game := range []string{"a", "b"} {
			if c.sessionOf(id, game) != nil {
				rounds = max(rounds, c.fail(id, game).Number)
			}
		}
		for number := range rounds {
			ref := wallet.Ref{Wallet: id, Number: number + 1}
			res, err := c.service("eu").ExportRound(t.Context(), &edgereelv1.ExportRoundRequest{Round: ref.String()})
			if err != nil {
				t.Fatalf("version %d, round %d: %v", version, ref.Number, err)
			}
			got, _, err := assemble(ref, res.GetEntries(), res.GetEpoch())
			if err != nil {
				t.Fatal(err)
			}
			err = fairness.CheckRecords(got.records)
			if diff := cmp.Diff(c.scanned(ref), &got.round); err != nil || diff != "" {
				t.Fatalf("version %d, round %d: %v\n%s", version, ref.Number, err, diff)
			}
		}
		if _, err := Round(t.Context(), c.cfg, wallet.Ref{Wallet: id, Number: rounds + 1}.String()); !errors.Is(err, ErrNoRound) || rounds < 50 {
			t.Errorf("version %d: the round after the last of %d: %v", version, rounds, err)
		}
	}
}

func TestRound_CostIsIndependentOfOtherWallets(t *testing.T) {
	reads := func(foreign int) (byLinks, byScan int) {
		c := newCasino(t, wallet.Version)
		id, other := c.open("acme", 1), c.open("rival", 2)
		between := func() {
			for range foreign {
				c.deposit("rival", other)
			}
		}
		c.visit(id, "first", 30, between)
		ref := c.visit(id, "second", 30, between)
		c.visit(id, "third", 30, between)
		linked := c.round(ref)
		byLinks, c.noLinks = c.reads(), true
		if diff := cmp.Diff(c.round(ref), linked); diff != "" || linked.SeedFirst() != nil || linked.Seed == "" {
			t.Errorf("got %+v, and from a scan: %s", linked, diff)
		}
		return byLinks, c.reads()
	}
	young, youngScan := reads(5)
	old, oldScan := reads(50)
	t.Logf("links: %d and %d records; scan: %d and %d", young, old, youngScan, oldScan)
	if old != young || oldScan < 5*youngScan {
		t.Errorf("an export reads %d records, and %d with ten times the other history; a scan reads %d and %d", young, old, youngScan, oldScan)
	}
}

func TestRound_CostBarelyGrowsWithTheWallet(t *testing.T) {
	reads := func(sessions int) int {
		c := newCasino(t, wallet.Version)
		id := c.open("acme", 1)
		var rounds []wallet.Ref
		for i := range sessions {
			rounds = append(rounds, c.visit(id, fmt.Sprint(i), 60, func() {}))
		}
		c.round(rounds[sessions/2])
		return c.reads()
	}
	young, old := reads(12), reads(120)
	t.Logf("%d and %d records", young, old)
	if old > young*3/2 {
		t.Errorf("an export reads %d records, and %d with ten times the wallet's history", young, old)
	}
}

func TestRound_OfAnotherOperator(t *testing.T) {
	c := newCasino(t, wallet.Version)
	own, foreign := c.visit(c.open("acme", 1), "mine", 1, func() {}), c.visit(c.open("rival", 2), "mine", 1, func() {})
	c.operator = "acme"
	c.round(own)
	_, errRound := Round(t.Context(), c.cfg, foreign.String())
	_, errProof := Proof(t.Context(), c.cfg, foreign.String())
	if !errors.Is(errRound, ErrNoRound) || !errors.Is(errProof, ErrNoRound) {
		t.Errorf("got %v and %v", errRound, errProof)
	}
}

func TestRound_WithUnreadableHistory(t *testing.T) {
	c := newCasino(t, wallet.Version)
	id := c.open("acme", 1)
	early := c.visit(id, "first", 10, func() {})
	middle := c.copies["eu"].shard.Head().Seq
	lost := c.visit(id, "second", 100, func() {})
	gap := journal.Range{First: middle + 1, Last: c.copies["eu"].shard.Head().Seq}
	recent := c.visit(id, "third", 10, func() {})

	c.makeUnreadable(journal.Range{First: 1, Last: gap.Last}, journal.ErrArchived)
	if r := c.round(recent); r.SeedFirst() != nil || r.Seed == "" {
		t.Errorf("a recent round without the archive: %+v", r)
	}
	if _, err := Round(t.Context(), c.cfg, lost.String()); client.CodeOf(err) != "archived" {
		t.Errorf("an archived round: %v", err)
	}

	c.makeUnreadable(gap, &journal.MissingError{Shard: 1, Range: gap, WrittenOff: true})
	c.lost = []Range{{FromSeq: gap.First, ToSeq: gap.Last}}
	if diff := cmp.Diff(c.scanned(early), c.round(early)); diff != "" {
		t.Errorf("a round behind a written-off range: %s", diff)
	}
	if _, err := Proof(t.Context(), c.cfg, lost.String()); client.CodeOf(err) != "no_proof" || !strings.Contains(err.Error(), "written off") {
		t.Errorf("the proof of a lost round: %v", err)
	}
	if _, err := Proof(t.Context(), c.cfg, recent.String()); client.CodeOf(err) != "unavailable" || !strings.Contains(err.Error(), "no placeholder yet") {
		t.Errorf("a proof in a tree that lacks a segment: %v", err)
	}
}

func TestRound_PrefersTheMostAdvancedReplica(t *testing.T) {
	c := newCasino(t, wallet.Version)
	id := c.open("acme", 1)
	c.sit(id, "a", "mine")
	ref := c.spin(id, "a", false)
	lagging := *c.copies["eu"]
	restored, err := wallet.Restore(lagging.shard.Snapshot())
	if err != nil {
		t.Fatal(err)
	}
	c.spin(id, "a", true)
	lagging.shard, c.copies["eu"] = restored, &lagging
	if r := c.round(ref); !r.Closed {
		t.Errorf("got %+v", r)
	}
	if _, err := Proof(t.Context(), c.cfg, ref.String()); err != nil {
		t.Error(err)
	}
}

// A follower learns of a commit shortly after the client does, and a node's first signature
// takes a second because it publishes its key.
func TestProof_IsCurrentDespiteASlowLeader(t *testing.T) { expectCurrentProof(t, false) }

func TestProof_IsCurrentDespiteAFailingLeader(t *testing.T) { expectCurrentProof(t, true) }

// failingLeader fails every call to the node ap at once.
type failingLeader struct{ client.HTTP }

func (f failingLeader) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Hostname() == "ap" {
		return nil, io.ErrUnexpectedEOF
	}
	return f.HTTP.RoundTrip(request)
}

// expectCurrentProof lets both followers lag, while calls to the leader fail or get no response.
func expectCurrentProof(t *testing.T, fails bool) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newCasino(t, wallet.Version)
		id := c.open("acme", 1)
		c.sit(id, "a", "mine")
		ref := c.spin(id, "a", true)
		lagging, err := wallet.Restore(c.copies["eu"].shard.Snapshot())
		if err != nil {
			t.Fatal(err)
		}
		c.leave(id, "a")
		caughtUp := time.Now().Add(nodePatience / 2)
		c.extend = func(s *audit.Service) {
			if time.Now().Before(caughtUp) {
				local, _ := s.Shards()
				local[0].State = &copyOf{shard: lagging}
			}
		}
		c.down["ap"] = true
		cfg := client.Config{HTTP: c.world, Budget: time.Minute, AttemptTimeout: time.Minute}
		if fails {
			cfg.HTTP = failingLeader{c.world}
		}
		for _, name := range nodeNames {
			cfg.Nodes = append(cfg.Nodes, client.Node{Name: name, Region: name, Address: name + ":1"})
		}
		patient, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer patient.Close()
		text, err := Proof(t.Context(), Config{Client: patient, Nodes: nodeNames, Token: "t"}, ref.String())
		if err != nil {
			t.Fatal(err)
		}
		if proved, err := checkProof(text, pinned); err != nil || proved.Round.Seed == "" {
			t.Errorf("the proof lacks the seed of a closed session: %v", err)
		}
	})
}
