package wallet

// versionShares is the first ledger version in which each operator has a share of the state budget.
const versionShares = 7

// StateBudget describes the memory that one operator's open rounds take in a shard.
type StateBudget struct {
	UsedBytes int
	// LimitBytes is an equal share of the shard's budget, or all that the other operators leave
	// free if that is more.
	LimitBytes int
}

// StateBudgets returns the budget of every operator.
func (s *Shard) StateBudgets() map[string]StateBudget {
	budgets := make(map[string]StateBudget, len(s.operators))
	for operator := range s.operators {
		budgets[operator] = s.stateBudget(operator)
	}
	return budgets
}

func (s *Shard) stateBudget(operator string) StateBudget {
	used := s.stateBytesOf[operator]
	return StateBudget{used, max(maxStateBudget/max(len(s.operators), 1), maxStateBudget-(s.stateBytes-used))}
}

// checkStateBudget is called for a new round. Up to version 6 it refuses the round if the shard's
// budget is used up. Since then the leader decides, because only the module's manifest shows
// whether a game has state. Apply could only go by the outcome, and its refusal would reveal that.
func (s *Shard) checkStateBudget(ev *Evaluation, operator string) error {
	if s.stateBytes+maxRoundState <= maxStateBudget {
		return nil
	}
	if s.version < versionShares {
		return refuseRetryable(CodeStateBudget, "the shard holds too many open rounds")
	}
	b := s.stateBudget(operator)
	ev.overBudget = b.UsedBytes+maxRoundState > b.LimitBytes
	return nil
}

// CheckStateBudget refuses a new round of a game with state if the operator has used up its
// [StateBudget]. The leader must call it before it runs the module.
func (e *Evaluation) CheckStateBudget(gameHasState bool) error {
	if e.overBudget && gameHasState {
		return refuseRetryable(CodeStateBudget, "the operator has too many open rounds in this shard")
	}
	return nil
}
