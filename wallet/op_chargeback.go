package wallet

// Refusal codes of chargebacks.
const (
	CodeUnknownDeposit Code = "unknown_deposit"
	CodeChargedBack    Code = "charged_back"
)
