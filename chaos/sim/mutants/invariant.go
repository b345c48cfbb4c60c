package mutants

import "strings"

// Invariant describes a property of the product that a mutant (a deliberate bug) is
// expected to violate.
type Invariant string

// Invariants that the simulations check.
const (
	Once    Invariant = "each key is executed once"
	Durable Invariant = "what was acknowledged survives"
	Linear  Invariant = "no client reads back in time"
	Equal   Invariant = "all replicas hold the same"
	Rounds  Invariant = "every round has its own number, module, evaluation and price"
	// Restored requires that a cluster restored from one surviving node reuses no
	// ledger position or seed that a client may already have seen.
	Restored Invariant = "a restored cluster takes up nothing that may be known"
	// Logs is Raft's log matching property. It is checked on the entries that leaders
	// send.
	Logs   Invariant = "an entry of one index and term is the same in every log"
	GoesOn Invariant = "a shard with a majority goes on"
	Calm   Invariant = "slow processors hardly move a leader"
	Alive  Invariant = "a far member is not taken for lost"
	// CaughtUp requires every replica to catch up soon after a fault. Told requires a
	// replica that has diverged from the others to detect the divergence.
	CaughtUp Invariant = "every replica has caught up soon after a fault"
	Told     Invariant = "a replica that differs is told"
	// Ends requires that a node's shutdown completes instead of hanging.
	Ends Invariant = "a node that is stopped comes to its end"
	// Stays requires that a node that has lost no data never stops with a fatal error.
	Stays Invariant = "no node stops that kept what it promised"
	// Casino compares a seamless casino's own books with the ledger.
	Casino Invariant = "every debit ends in one round or one refund, and every win is delivered"
	// These are about jackpots.
	PaidOnce Invariant = "no part of a pot is paid twice"
	Funded   Invariant = "every contribution is in its pot"
	Drops    Invariant = "a capped pot is decided by what it holds"
	Drawn    Invariant = "a jackpot hit depends only on the seeds and the cost"
)

// signs maps each invariant to the strings that identify its violation messages. A
// string that ends in a space must be a prefix of the message. The others may occur
// anywhere in it.
var signs = map[Invariant][]string{
	Once:     {"duplicated ", "invented ", "conflicting_results ", "was reversed before it arrived and is applied"},
	Durable:  {"missing ", "mismatched ", "than this data directory holds", "but later batches follow", "no valid batch here, but batch"},
	Linear:   {"order ", "not_linearizable "},
	Equal:    {"is another than that of", "diverges at sequence", "the state was"},
	Rounds:   {"round wallet ", "re-rolled: "},
	Restored: {"restored: "},
	Casino:   {"casino round "},
	PaidOnce: {"overlaps win"},
	Funded:   {"but contributions, adjustments and restores add up to", "after contributions of at least"},
	Drops:    {"the pot was withheld", "the pot is withheld"},
	Drawn:    {"but the seeds yield tier", "the jackpot draw differs"},
	Logs:     {"raft: "},
	GoesOn:   {"a majority is connected", "although a majority was connected"},
	Calm:     {"although only processors were slow"},
	Alive:    {"although it is only far away"},
	CaughtUp: {", others were at"},
	Ends:     {"does not stop"},
	Told:     {"and nobody is told"},
	Stays:    {"stopped by itself", "the Raft term must not decrease", "the stored term went back", "remembers more of node"},
}

// reported returns the first of the given invariants that matches a violation message,
// together with that message. It returns empty strings if none matches.
func reported(by []Invariant, violations []string) (Invariant, string) {
	for _, invariant := range by {
		for _, v := range violations {
			for _, sign := range signs[invariant] {
				if strings.HasPrefix(v, sign) || !strings.HasSuffix(sign, " ") && strings.Contains(v, sign) {
					return invariant, v
				}
			}
		}
	}
	return "", ""
}
