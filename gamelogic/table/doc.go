// Package table plays games that consist of precomputed outcomes instead of code. Each
// mode is a weighted list of rounds, each with a win and a presentation. Studios that
// publish such lists for other platforms can import them.
//
// A row is selected by the host's certified draws, with a probability of exactly its
// weight divided by the total. A game is a single self-contained file, identified by
// its digest. One release of Edgereel always imports the same content as the same file,
// but another may compress it differently. A table game implements gamelogic.Game, so
// rounds, the ledger and replay work as they do for modules.
//
// If a presentation is too large for one step, it is shown in parts. The first step
// draws the row, later steps use the action "next" and make no draws, and the last
// step pays. The row is stored in the round's state, so it cannot change. If the table
// holds wins, a winning round then stays open until the action "collect".
//
// Import computes the exact RTP (Game.Exact) and writes it to the manifest. Package
// gate decides whether that RTP is acceptable.
//
// # Concurrency
//
// A Game is safe for concurrent use, provided that its io.ReaderAt is.
//
// # Errors
//
// An *ImportError names the file, the line and the violated rule. ErrFormat and
// ErrNewerFormat mean that a table file is invalid or unsupported, and
// ErrUnreadable that one copy of it is corrupt. Game's methods return the
// errors of package gamelogic.
package table
