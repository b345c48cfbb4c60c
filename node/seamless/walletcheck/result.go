package walletcheck

import "slices"

// State is the outcome of a check.
type State string

// The states. A wallet with warnings can be used.
const (
	Fine    State = "fine"
	Warning State = "warning"
	Failed  State = "failed"
)

// Result describes the outcome of one check. Do is the fix, unless the state is Fine.
type Result struct {
	Check    string
	State    State
	Says, Do string
	// Untested marks the warning of a check that could not run.
	Untested bool
}

func pass(check, says string) Result     { return Result{check, Fine, says, "", false} }
func warn(check, says, do string) Result { return Result{check, Warning, says, do, false} }
func fail(check, says, do string) Result { return Result{check, Failed, says, do, false} }

// Untested names the checks that results do not cover, and the part of the contract that no check
// can reach through the protocol.
func Untested(results []Result) (names []string) {
	for _, c := range checks {
		if !slices.ContainsFunc(results, func(r Result) bool { return r.Check == c.name && !r.Untested }) {
			names = append(names, c.name)
		}
	}
	return append(names, "wins and cancellations of a player who is blocked or at a limit")
}
