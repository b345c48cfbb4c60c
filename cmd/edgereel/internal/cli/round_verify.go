package cli

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/edgereel/edgereel/chaos/verify"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/studio"
	"github.com/edgereel/edgereel/internal/proofs/checkpoint"
)

// roundVerify is `edgereel round verify`. It replays a round and also checks that its
// seed was chosen fairly.
type roundVerify struct {
	studioReplay
	Shown string `help:"The commitment that the player saw before sending their client seed (the wallet's next_commitment at that time)." placeholder:"HEX"`
	Keys  string `help:"The voters' public keys, as ledger watch stores them. --record must then be a proof." placeholder:"FILE" type:"existingfile"`
}

// Help is shown by --help.
func (*roundVerify) Help() string {
	return `Checks that the server committed to its seed before it knew the player's seed, that
the revealed seed matches the commitment, and that the module reproduces every step
bit for bit. With --shown, it also checks that the session used the commitment that
the player saw. The Go client makes that check automatically when it opens a
session.

With --keys, --record is a proof from ledger round --proof or the play page. The
command first checks, offline, that one of the keys has signed a ledger that includes
the round. docs/data/proofs.md says what a proof does not show.

Exit codes: 0 fair, 10 not fair or the proof is invalid, 11 there is no proof that the
server committed first (as in sessions of ledger versions before 5), the seed awaits
round reveal, or the proof's key is not in --keys, 12 the round cannot be verified yet
because its seed is still sealed, 1 any other error.

Examples:
  edgereel round verify --module game.wasm --round 0cb30b8a8b7d663d33639ba1b41011ae-41
  edgereel round verify --module game.wasm --record round.json --json
  edgereel round verify --module game.wasm --record proof.json --keys checkpoints/keys`
}

// Run verifies the round.
func (v *roundVerify) Run(ctx context.Context, std *streams) error {
	v.Replay.Fair, v.Replay.Shown = true, v.Shown
	if v.Keys == "" {
		return v.studioReplay.Run(ctx, std)
	}
	proved, err := v.checkProof(std)
	if err != nil {
		return err
	}
	v.Replay.Signed = &studio.Signed{Origin: proved.Origin, Size: proved.Size, Signer: proved.Signer}
	return studioFailure(v.Do(ctx, std.out, proved.Round))
}

func (v *roundVerify) checkProof(std *streams) (*verify.Proved, error) {
	if v.Record == "" {
		return nil, usage("--keys needs a proof in --record: export one with edgereel ledger round --proof")
	}
	text, err := os.ReadFile(v.Keys)
	if err != nil {
		return nil, fmt.Errorf("read --keys: %w", err)
	}
	keys, err := checkpoint.ParseKeys(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", v.Keys, err)
	}
	if text, err = v.ReadText(std.in); err != nil {
		return nil, err
	}
	proved, err := verify.CheckProof(text, keys)
	switch {
	case errors.Is(err, checkpoint.ErrUnknownKey):
		return nil, &failure{ExitUnproved, fmt.Errorf("the round is not proved: %w; get the present keys from a source that you trust", err)}
	case err != nil:
		return nil, &failure{ExitVerdict, fmt.Errorf("the proof is NOT valid: %w", err)}
	}
	return proved, nil
}
