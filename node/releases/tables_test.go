package releases_test

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

func TestService_ReplacesATableThatFailsInPlay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, err := os.ReadFile("../../gamelogic/table/testdata/copper-well-v1.table")
		must(t, err)
		d := newDesk(t)
		digest := d.put(file)
		d.service.Want(wallet.Hash(digest))
		eventually(t, "the table is open", func() bool { return d.loaded(digest) })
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
		eventually(t, "the table is replaced", func() bool { return d.loaded(digest) })
		if op, err := spin(); err != nil || op.Kind() != wallet.KindPlay || d.metrics.damaged.Load() != 1 {
			t.Errorf("after the repair: %v, %v, %d corrupt files", op, err, d.metrics.damaged.Load())
		}
	})
}
