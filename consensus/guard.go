package consensus

import "github.com/edgereel/edgereel/consensus/internal/strictraft"

// Types for keeping a replica out of its group if it has lost votes or entries that it
// acknowledged (PROTOCOL 22).
type (
	// Life identifies a replica's data directory and one start of the process that
	// uses it.
	Life = strictraft.Life
	// Mark records the data directory and the latest term and log position
	// that a node has seen from a voter. A voter that is behind this record has lost
	// data.
	Mark = strictraft.Mark
	// Hello is the message that replicas exchange to detect lost data. It identifies
	// the sender's data directory and reports each member's progress as the sender has
	// seen it.
	Hello = strictraft.Hello
	// GuardConfig configures the check for lost state.
	GuardConfig = strictraft.GuardConfig
	// Gate makes the replicas in one data directory pass or fail that check together.
	Gate = strictraft.Gate
	// Tickets lets callers wait for fsync on a log whose writes return early. A ticket
	// is a number that identifies all writes made so far.
	Tickets = strictraft.Tickets
)

// NewGate returns a closed gate for GuardConfig.Gate.
func NewGate() *Gate { return strictraft.NewGate() }
