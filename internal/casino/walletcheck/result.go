package walletcheck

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
}

func pass(check, says string) Result     { return Result{check, Fine, says, ""} }
func warn(check, says, do string) Result { return Result{check, Warning, says, do} }
func fail(check, says, do string) Result { return Result{check, Failed, says, do} }
