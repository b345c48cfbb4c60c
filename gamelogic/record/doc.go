// Package record defines the exported record of a round, from which anyone can replay
// it. A record contains the seed once it is revealed, the player's actions and the
// outcome of every step.
//
// Replay succeeds only if every step is reproduced bit for bit from the seed that the
// session committed to before any wager. Otherwise it reports the first problem. It
// works offline, so it does not prove that the record matches the ledger; the ledger's
// hash chain does that.
//
// # Errors
//
//   - ErrRecord: the record is malformed or has a newer version. A newer one is also ErrTooOld.
//   - ErrSealed: the seed has not been revealed yet.
//   - ErrSeed: the seed does not match the commitment.
//   - ErrChosen: the house could have chosen a seed in its own favor.
//   - ErrUnshown: the record has no evidence to rule that out.
//   - ErrModule: the round was played with a different game.
//   - ErrMissing: a step is missing.
//   - *MismatchError: a replayed value differs from the recorded one.
package record
