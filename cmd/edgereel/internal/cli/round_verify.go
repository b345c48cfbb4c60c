package cli

import "context"

// roundVerify is `edgereel round verify`. It replays a round and also checks that its
// seed was chosen fairly.
type roundVerify struct {
	studioReplay
	Shown string `help:"The commitment that the player saw before sending their client seed (the wallet's next_commitment at that time)." placeholder:"HEX"`
}

// Help is shown by --help.
func (*roundVerify) Help() string {
	return `Checks that the server committed to its seed before it knew the player's seed, that
the revealed seed matches the commitment, and that the module reproduces every step
bit for bit. With --shown, it also checks that the session used the commitment that
the player saw. The Go client makes that check automatically when it opens a
session.

Exit codes: 0 fair, 10 not fair, 11 there is no proof that the server committed
first (as in sessions of ledger versions before 5) or the seed awaits round reveal,
12 the round cannot be verified yet because its seed is still sealed, 1 any other error.

Examples:
  edgereel round verify --module game.wasm --round 0cb30b8a8b7d663d33639ba1b41011ae-41
  edgereel round verify --module game.wasm --record round.json --json`
}

// Run verifies the round.
func (v *roundVerify) Run(ctx context.Context, std *streams) error {
	v.Replay.Fair, v.Replay.Shown = true, v.Shown
	return v.studioReplay.Run(ctx, std)
}
