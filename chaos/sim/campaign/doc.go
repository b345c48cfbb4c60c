// Package campaign splits a long simulation into shorter ones, called pieces, and sums
// their results. Each piece has its own seed and runs in a subprocess. Shard
// simulations of less than a minute share a subprocess.
//
// A piece's seed is a pure function of the campaign's seed, and [Piece.Again] returns
// the command that repeats the piece alone. If a piece hangs, panics or is killed, it
// counts as failed and the others continue. The reported CPU time is the total of all
// subprocesses.
//
// The subprocess that Config.Command starts must call [Serve].
//
// # Concurrency
//
// Run starts up to Config.Parallel subprocesses at once and waits for all of them.
// Each runs with GOMAXPROCS=1, which is much cheaper than several threads competing
// for work in one synctest bubble. A subprocess exits when its parent does.
package campaign
