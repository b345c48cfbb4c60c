package releases_test

import (
	"errors"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

func TestService_ReplacesATableThatFailsInPlay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, err := os.ReadFile("../../gamelogic/table/testdata/copper-well-v1.table")
		must(t, err)
		d := newDesk(t)
		digest := d.put(file)
		d.service.Want(wallet.Hash(digest))
		poll.Until(t, "the table is open", time.Minute, func() bool { return d.loaded(digest) })
		spin := func() (wallet.Op, error) {
			ev := wallet.Evaluation{Basis: wallet.Basis{Digest: wallet.Hash(digest), Round: 1, Nonce: 1}, StakeMinor: 100, Algorithm: 1}
			return rounds.Evaluate(t.Context(), d.service, gamelogic.Game.Play, wallet.Meta{}, wallet.PlayRequest{}, ev, [32]byte{7})
		}
		stored, err := d.blobs.Open(blobs.Digest(digest))
		must(t, err)
		file[50] ^= 1
		must(t, errors.Join(stored.Close(), os.WriteFile(stored.Name(), file, 0o600)))
		synctest.Wait()

		// The second error makes a leader transfer its shard.
		for _, want := range []error{table.ErrUnreadable, rounds.ErrNoModule} {
			if op, err := spin(); op != nil || !errors.Is(err, want) {
				t.Fatalf("a spin on the corrupt table: %v, %v; want %v", op, err, want)
			}
		}
		poll.Until(t, "the table is replaced", time.Minute, func() bool { return d.loaded(digest) })
		if op, err := spin(); err != nil || op.Kind() != wallet.KindPlay || d.metrics.damaged.Load() != 1 {
			t.Errorf("after the repair: %v, %v, %d corrupt files", op, err, d.metrics.damaged.Load())
		}
	})
}

func TestService_PlaysABuiltinTableFromItsFile(t *testing.T) {
	d := newDesk(t)
	s, err := releases.New(t.Context(), releases.Config{
		Node: "preview", Host: d.host, Blobs: d.other, Registry: d.ledger, Fetch: neighbours{}, Peers: func() []string { return nil },
		Builtin:       []releases.Builtin{{TablePath: "../../gamelogic/table/testdata/held-v2.table"}},
		MaxStakeMinor: 100, Metrics: &d.metrics, Logger: slog.New(slog.DiscardHandler), Now: time.Now,
	})
	must(t, err)
	defer func() { must(t, s.Close()) }()
	game := s.Builtins()[0]
	must(t, s.Ensure(t.Context(), game.Digest()))
	out, err := game.Play(t.Context(), gamelogic.Step{Mode: "base", Action: table.ActionPlay, StakeMinor: 100, Draws: gamelogic.NewScriptedDraws([]uint32{99})})
	if err != nil || out.WinMinor != 140 || d.other.Has(game.Digest()) {
		t.Errorf("win %d, %v; copied to the store: %v", out.WinMinor, err, d.other.Has(game.Digest()))
	}
}

func TestService_AwaitGame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, err := os.ReadFile("../../gamelogic/table/testdata/held-v2.table")
		must(t, err)
		d := newDesk(t)
		available, lost, unknown := wallet.Hash(d.put(file)), wallet.Hash{1}, wallet.Hash{2}
		d.service.Want(available)
		d.service.Want(lost)
		// A rolling upgrade waits for the games that the status lists.
		if status := d.service.Status(); len(status) != 3 {
			t.Errorf("the status lacks a game that is not loaded yet: %+v", status)
		}
		for _, digest := range []wallet.Hash{available, lost, unknown} {
			if g := d.service.AwaitGame(t.Context(), digest); (g != nil) != (digest == available) {
				t.Errorf("game %s: %v", digest, g)
			}
		}
	})
}
