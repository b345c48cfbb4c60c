package pam

// Code is an error code of the protocol.
type Code string

// The codes of definite refusals. PAM_ERR_UNDEFINED, PAM_ERR_TIMEOUT and unknown codes leave
// the outcome open.
const (
	AccountNotFound     Code = "PAM_ERR_ACC_NOT_FOUND"
	AlreadyCancelled    Code = "PAM_ERR_TRANS_ALREADY_CANCELLED"
	AlreadySettled      Code = "PAM_ERR_TRANS_ALREADY_SETTLED"
	BetNotAllowed       Code = "PAM_ERR_BET_NOT_ALLOWED"
	BonusOverdraft      Code = "PAM_ERR_BONUS_OVERDRAFT"
	CancelNonWithdraw   Code = "PAM_ERR_CANCEL_NON_WITHDRAW"
	CancelNotFound      Code = "PAM_ERR_CANCEL_NOT_FOUND"
	CashOverdraft       Code = "PAM_ERR_CASH_OVERDRAFT"
	Duplicate           Code = "PAM_ERR_DUPLICATE_TRANS"
	GameNotFound        Code = "PAM_ERR_GAME_NOT_FOUND"
	MissingProvider     Code = "PAM_ERR_MISSING_PROVIDER"
	NegativeStake       Code = "PAM_ERR_NEGATIVE_STAKE"
	PlayerNotFound      Code = "PAM_ERR_PLAYER_NOT_FOUND"
	PromoOverdraft      Code = "PAM_ERR_PROMO_OVERDRAFT"
	RoundNotFound       Code = "PAM_ERR_ROUND_NOT_FOUND"
	SessionExpired      Code = "PAM_ERR_SESSION_EXPIRED"
	SessionNotFound     Code = "PAM_ERR_SESSION_NOT_FOUND"
	TransactionNotFound Code = "PAM_ERR_TRANS_NOT_FOUND"
	WrongCurrency       Code = "PAM_ERR_TRANS_CURRENCY"
	WrongKey            Code = "PAM_ERR_API_TOKEN"
)

func (c Code) definite() bool {
	switch c {
	case AccountNotFound, AlreadyCancelled, AlreadySettled, BetNotAllowed, BonusOverdraft, CancelNonWithdraw, CancelNotFound,
		CashOverdraft, Duplicate, GameNotFound, MissingProvider, NegativeStake, PlayerNotFound, PromoOverdraft, RoundNotFound,
		SessionExpired, SessionNotFound, TransactionNotFound, WrongCurrency, WrongKey:
		return true
	}
	return false
}

// IsOverdraft reports whether the player lacks the money.
func (c Code) IsOverdraft() bool {
	return c == CashOverdraft || c == BonusOverdraft || c == PromoOverdraft
}

// IsSession reports whether the player's token is no longer valid.
func (c Code) IsSession() bool { return c == SessionExpired || c == SessionNotFound }

// IsSetup reports whether the wallet rejects the provider's key or name, and thus every call.
func (c Code) IsSetup() bool { return c == WrongKey || c == MissingProvider }

// RulesOutBet reports whether the response to a cancellation shows that its bet is not booked.
func (c Code) RulesOutBet() bool {
	return c == CancelNotFound || c == TransactionNotFound || c == RoundNotFound
}

// BarsPlay reports whether the wallet objects to the player or the game. It may check those before
// it looks up a transaction, so the code says nothing about what is booked.
func (c Code) BarsPlay() bool {
	switch c {
	case BetNotAllowed, GameNotFound, AccountNotFound, PlayerNotFound, WrongCurrency:
		return true
	default:
		return c.IsSession() || c.IsOverdraft()
	}
}
