package mutants

import "strings"

// Invariant is what a mutant breaks, in words.
type Invariant string

// Invariants that simulations look after.
const (
	Once    Invariant = "each key is executed once"
	Durable Invariant = "what was acknowledged survives"
	Linear  Invariant = "no client reads back in time"
	Equal   Invariant = "all replicas hold the same"
	Rounds  Invariant = "every round has its own number, module, evaluation and price"
	// Restored is about a cluster made of what one node still had.
	Restored Invariant = "a restored cluster takes up nothing that may be known"
	// Logs is about what leaders send.
	Logs   Invariant = "an entry of one index and term is the same in every log"
	GoesOn Invariant = "a shard with a majority goes on"
	Calm   Invariant = "slow processors hardly move a leader"
	Alive  Invariant = "a far member is not taken for lost"
	// CaughtUp and Told are about single replicas.
	CaughtUp Invariant = "every replica has caught up soon after a fault"
	Told     Invariant = "a replica that differs is told"
	// Ends is about nodes that are stopped.
	Ends Invariant = "a node that is stopped comes to its end"
	// Stays is about nodes that lost nothing.
	Stays Invariant = "no node stops that kept what it promised"
)

// signs are what the violations of an invariant say.
var signs = map[Invariant][]string{
	Once:     {"duplicated ", "invented ", "conflicting_results ", "was reversed before it arrived and is applied"},
	Durable:  {"missing ", "mismatched ", "than this data directory holds", "but later batches follow", "no valid batch here, but batch"},
	Linear:   {"order ", "not_linearizable "},
	Equal:    {"is another than that of", "diverges at sequence", "the state was"},
	Rounds:   {"round wallet ", "re-rolled: "},
	Restored: {"restored: "},
	Logs:     {"raft: "},
	GoesOn:   {"a majority is connected", "although a majority was connected"},
	Calm:     {"although only processors were slow"},
	Alive:    {"although it is only far away"},
	CaughtUp: {", others were at"},
	Ends:     {"does not stop"},
	Told:     {"and nobody is told"},
	Stays:    {"stopped by itself", "the Raft term must not decrease", "the stored term went back", "remembers more of node"},
}

// reported gives the first of the invariants that a violation speaks of, with
// that violation.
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
