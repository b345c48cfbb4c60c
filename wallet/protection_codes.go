package wallet

// Refusal codes of blocks and player limits.
const (
	CodeSelfExcluded  Code = "self_excluded"
	CodeUnknownBlock  Code = "unknown_block"
	CodeBlockExists   Code = "block_exists"
	CodeTooManyBlocks Code = "too_many_blocks"
	CodeLossLimit     Code = "loss_limit"
	CodeTimeLimit     Code = "time_limit"
	CodeNoIncreaseDue Code = "no_increase_due"
)
