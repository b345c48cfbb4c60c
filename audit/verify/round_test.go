package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// export asks the world's nodes for a round.
func (w *world) export(round uint64) (*record.Round, error) {
	w.t.Helper()
	cfg := client.Config{HTTP: w, Budget: 500 * time.Millisecond, AttemptTimeout: 100 * time.Millisecond}
	for _, name := range nodeNames {
		cfg.Nodes = append(cfg.Nodes, client.Node{Name: name, Region: name, Address: name + ":1"})
	}
	c, err := client.New(w.t.Context(), cfg)
	if err != nil {
		w.t.Fatal(err)
	}
	defer c.Close()
	return Round(w.t.Context(), Config{Client: c, Nodes: nodeNames, Token: "t"}, wallet.Ref{Wallet: w.id, Number: round}.String())
}

// A round that was played replays from its record, from the moment the seed is
// revealed, and not when anything of it was changed.
func TestRound_ReplaysOffline(t *testing.T) {
	tier.CI(t)
	w := newWorld(t)
	w.openSession()
	for range 3 {
		w.play(nil)
	}
	sealed, err := w.export(2)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := record.Replay(t.Context(), w.module, sealed); !errors.Is(err, record.ErrSealed) {
		t.Errorf("a round of an open session: %v", err)
	}
	w.closeSession()
	w.down["eu"] = true // another node knows it too
	r, err := w.export(2)
	if err != nil {
		t.Fatal(err)
	}
	list, err := record.Replay(t.Context(), w.module, r)
	if err != nil || len(list) != 1 || len(list[0].Draws) != 5 || r.Game != "harbor-lines" || r.Session != w.id.String()+"-1" || !r.Closed {
		t.Fatalf("%+v, %+v, %v", r, list, err)
	}
	other, err := w.export(3)
	if err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(){
		"draws of another round": func() { r.Steps[0].DrawsDigest = other.Steps[0].DrawsDigest },
		"win":                    func() { r.Steps[0].WinMinor += 10 },
	} {
		kept := r.Steps[0]
		change()
		var mismatch *record.MismatchError
		if _, err := record.Replay(t.Context(), w.module, r); !errors.As(err, &mismatch) || mismatch.Step != 1 {
			t.Errorf("%s: %v", name, err)
		}
		r.Steps[0] = kept
	}
	if _, err := w.export(99); !errors.Is(err, ErrNoRound) {
		t.Errorf("a round that was never played: %v", err)
	}
}

// A feature of many steps, each with its own nonce and state.
func TestRound_OfManySteps(t *testing.T) {
	w := newWorld(t)
	w.module = w.load("comet-spins")
	catalogue := &wallet.Catalogue{Game: "comet-spins", Version: "1", Digest: w.module.Digest(), Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 100_000}
	for _, mode := range w.module.Manifest().Modes {
		catalogue.Modes = append(catalogue.Modes, wallet.Mode{ID: mode.ID, Name: mode.Name, CostX100: uint32(mode.CostX100), MaxWinX: uint64(mode.MaxWinX)})
	}
	w.apply(catalogue)
	seed := [32]byte{8}
	w.seeds[1] = seed
	w.session = 1
	w.apply(&wallet.OpenSession{
		Wallet: w.id, Key: "k", Game: "comet-spins", ClientSeed: "mine", Session: 1, Epoch: 1, Algorithm: 1,
		Commitment: wallet.SeedCommitment(seed), Sealed: []byte{1}, KeyID: "k",
	})
	var round uint64
	for step := uint64(1); ; step++ {
		played := w.step1(step, seed)
		round = played.Round
		if played.Closed {
			break
		}
	}
	w.closeSession()
	r, err := w.export(round)
	if err != nil {
		t.Fatal(err)
	}
	list, err := record.Replay(t.Context(), w.module, r)
	if err != nil || len(list) < 10 || r.Mode != "buy" {
		t.Fatalf("%d steps of mode %q: %v", len(list), r.Mode, err)
	}
	r.Steps[3].Presentation[0] ^= 1
	if _, err := record.Replay(t.Context(), w.module, r); err == nil || err.Error()[:14] != "record: step 4" {
		t.Errorf("a changed presentation: %v", err)
	}
	r.Steps = append(r.Steps[:5], r.Steps[6:]...)
	if _, err := record.Replay(t.Context(), w.module, r); !errors.Is(err, record.ErrMissing) {
		t.Errorf("without its sixth step: %v", err)
	}
}

// step1 plays a step of a bought feature as the leader would.
func (w *world) step1(step uint64, seed [32]byte) *wallet.Play {
	w.t.Helper()
	request := wallet.PlayRequest{Wallet: w.id, Session: 1, Step: step, Action: 1}
	if step == 1 {
		request = wallet.PlayRequest{Wallet: w.id, Session: 1, Step: 1, Mode: "buy", StakeMinor: 10}
	}
	ev, _, err := w.copies["eu"].shard.PreparePlay(request)
	if err != nil {
		w.t.Fatal(fmt.Errorf("step %d: %w", step, err))
	}
	draws, err := gamelogic.NewDraws(seed, gamelogic.DrawContext{Algorithm: 1, ClientSeed: []byte("mine"), Module: w.module.Digest(), RoundID: ev.Round, StepNonce: ev.Nonce})
	if err != nil {
		w.t.Fatal(err)
	}
	out, err := w.module.Play(w.t.Context(), gamelogic.Step{Mode: "buy", Action: "spin", StakeMinor: 10, WonMinor: ev.WonMinor, State: ev.State, Draws: draws})
	if err != nil {
		w.t.Fatal(err)
	}
	op := &wallet.Play{
		PlayRequest: request, Basis: ev.Basis, WinMinor: out.WinMinor, Closed: out.Closed, State: out.State, DrawsDigest: out.DrawsDigest,
		Draws: uint32(out.DrawCount), Presentation: out.Presentation,
	}
	if !out.Closed {
		op.NextActions = 1 << 1
	}
	w.apply(op)
	return op
}

// TestRound_SeedOrder: the record of a round says whether the house committed to its seed
// before it could know the player's, and the verdict on the ledger counts it.
func TestRound_SeedOrder(t *testing.T) {
	w := newWorld(t)
	order := func(round uint64) error {
		t.Helper()
		r, err := w.export(round)
		if err != nil {
			t.Fatal(err)
		}
		return r.SeedFirst()
	}
	sit := func() {
		w.luck = fmt.Sprint("luck ", w.session)
		w.openSession()
		w.play(nil)
		w.closeSession()
	}
	sit()
	w.apply(&wallet.Activate{Version: wallet.Version})
	sit()
	seed := [32]byte{7, byte(w.session + 1)} // as openSession has it
	w.apply(&wallet.CommitSeed{Wallet: w.id, Session: w.session + 1, Epoch: 1, Commitment: wallet.SeedCommitment(seed), Sealed: []byte{1}, KeyID: "k"})
	sit()
	if err := order(1); !errors.Is(err, record.ErrUnshown) {
		t.Errorf("a session of ledger version 1: %v", err)
	}
	if err := order(2); !errors.Is(err, record.ErrChosen) {
		t.Errorf("a seed that was drawn when the player's was known: %v", err)
	}
	if err := order(3); err != nil {
		t.Errorf("a seed that was committed first: %v", err)
	}
	if r, err := w.verify(); err != nil || !r.OK || r.NotShown != 1 || r.DrawnAtOpening != 1 || r.CommittedFirst != 1 {
		t.Errorf("report %+v, %v", r, err)
	}
}

// TestRound_SeedKnownAhead: who commits to a seed and knows the player's, because there is
// none, could have chosen it. Only the player can tell that a seed was used before.
func TestRound_SeedKnownAhead(t *testing.T) {
	w := newWorld(t)
	w.apply(&wallet.Activate{Version: wallet.Version})
	for _, c := range []struct {
		luck   string
		chosen bool
	}{{"mine", false}, {"other", false}, {"mine", false}, {"", true}} {
		seed := [32]byte{7, byte(w.session + 1)} // as openSession has it
		w.apply(&wallet.CommitSeed{Wallet: w.id, Session: w.session + 1, Epoch: 1, Commitment: wallet.SeedCommitment(seed), Sealed: []byte{1}, KeyID: "k"})
		w.luck = c.luck
		w.openSession()
		w.play(nil)
		w.closeSession()
		r, err := w.export(w.session)
		if err != nil {
			t.Fatal(err)
		}
		if err := r.SeedFirst(); errors.Is(err, record.ErrChosen) != c.chosen {
			t.Errorf("session %d with the player's seed %q: %v", w.session, c.luck, err)
		}
	}
}

// TestSeedOrder_AnotherSeed: a house that runs changed code has a session take another seed
// than the one committed for it. Its journal says so.
func TestSeedOrder_AnotherSeed(t *testing.T) {
	honest, house := newWorld(t), newWorld(t)
	for _, w := range []*world{honest, house} {
		w.apply(&wallet.Activate{Version: wallet.Version})
	}
	honest.apply(&wallet.CommitSeed{Wallet: honest.id, Session: 1, Epoch: 1, Commitment: wallet.Hash{9}, Sealed: []byte{1}, KeyID: "k"})
	house.now += 1000
	house.openSession()
	for name, tc := range map[string]struct {
		from  []journal.Record
		fault bool
	}{
		"committed before": {honest.copies["eu"].records, true},
		"not committed":    {house.copies["eu"].records[:6], false},
	} {
		records := append(slices.Clone(tc.from), house.copies["eu"].records[6:]...)
		var seeds seedOrder
		var last *opening
		for i, r := range records {
			op, err := wallet.DecodeOp(r.Input)
			if err != nil {
				t.Fatal(err)
			}
			found, err := seeds.follow(uint64(i+1), op, r.Result)
			if err != nil {
				t.Fatal(err)
			}
			if found != nil {
				last = found
			}
		}
		if last == nil || last.committed != 0 || (last.fault != "") != tc.fault || seeds.late != 1 {
			t.Errorf("%s: %+v of %+v", name, last, seeds)
		}
	}
}

// drainedNode has given its shard to another voter.
type drainedNode struct{ Node }

func (drainedNode) GetShards(context.Context) (*edgereelv1.GetShardsResponse, error) {
	return &edgereelv1.GetShardsResponse{OtherShards: []uint32{1}}, nil
}

func TestRound_MovedShardIsNoProofOfAbsence(t *testing.T) {
	_, err := Round(t.Context(), Config{Copies: []Node{drainedNode{}}}, "0cb30b8a8b7d663d33639ba1b41011ae-41")
	if !errors.Is(err, ErrShardUnread) {
		t.Errorf("got %v, want %v", err, ErrShardUnread)
	}
}
