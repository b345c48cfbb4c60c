package consensus

import "github.com/edgereel/edgereel/consensus/internal/strictraft"

// Types for keeping a replica out of its group if it has lost votes or entries that it
// acknowledged (PROTOCOL 22).
type (
	// Life identifies a replica's incarnation: its data directory and the current run.
	Life = strictraft.Life
	// Mark is the latest incarnation, term and log position that a node has seen from
	// a voter.
	Mark = strictraft.Mark
	// MarkStore persists marks. All groups on a node share one store.
	MarkStore = strictraft.MarkStore
	// Hello is the message in which two replicas exchange their incarnations and
	// marks.
	Hello = strictraft.Hello
	// GuardConfig configures the check for lost state.
	GuardConfig = strictraft.GuardConfig
	// Tickets tracks the durability of a log whose writes return before fsync.
	Tickets = strictraft.Tickets
)
