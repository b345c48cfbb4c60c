package gamelogic

import "context"

// Game evaluates the steps of a round. It is implemented by Module and by games that
// the host plays natively, such as table games. Implementations must be safe for
// concurrent use.
//
// A step is a pure function of the game's bytes, the Step and its draws. It does not
// depend on the node, the time or earlier play. All randomness comes from Step.Draws,
// which is valid for one step only. An implementation other than Module must call
// Draws.Claim before drawing.
//
// Play and Replay check both the step and its outcome against the manifest, and return
// this package's errors. Errors caused by the caller are returned before the first
// draw, with an empty Outcome. A *TrapError is returned with an Outcome that records
// the draws.
type Game interface {
	// Digest returns the SHA-256 of the game's file.
	Digest() [32]byte
	// Manifest returns the game's manifest. The caller must not modify it.
	Manifest() *Manifest
	// Play evaluates one step for a player.
	Play(ctx context.Context, s Step) (Outcome, error)
	// Replay evaluates one step for a verifier, isolated from anything that earlier
	// steps may have left behind.
	Replay(ctx context.Context, s Step) (Outcome, error)
}

var _ Game = (*Module)(nil)
