package reconcile

// Kind classifies an [Entry].
type Kind string

// Kinds of entries. InOutbox, NearEdge and NotCompared are not differences.
const (
	UnknownBet       Kind = "unknown_bet"
	UnknownRound     Kind = "unknown_round"
	MissingBet       Kind = "missing_bet"
	MissingWin       Kind = "missing_win"
	BetDiffers       Kind = "bet_differs"
	WinDiffers       Kind = "win_differs"
	RefundDiffers    Kind = "refund_differs"
	RefundWithoutBet Kind = "refund_without_bet"
	MissingRefund    Kind = "missing_refund"
	PlayerDiffers    Kind = "player_differs"
	CancelledRound   Kind = "cancelled_round"
	SettledOpenRound Kind = "settled_open_round"
	Duplicate        Kind = "duplicate"
	Refused          Kind = "refused"
	InDoubt          Kind = "in_doubt"

	InOutbox    Kind = "in_outbox"
	NearEdge    Kind = "near_edge"
	NotCompared Kind = "not_compared"
)

var advice = map[Kind]string{
	UnknownBet:   "Unless a later file has this round's cancellation or win, have the casino refund the bet. Edgereel has no record of it, as after a restore, and will not cancel it.",
	UnknownRound: "Move no money: the player has played and was paid. A restore has probably lost the round, so add it to the revenue reports by hand." + lostPrize,
	MissingBet:   "Check that the file covers the whole range. If it does, the casino has acknowledged a bet without booking it, and decides whether to debit the player.",
	MissingWin:   "Check the files from the end of the round until now, because a win is repeated after an outage. If no file has it and it was not paid by hand, have the casino credit the player.",
	BetDiffers:   "Check the unit and currency of the file's amounts. If they are right, have the casino correct the balance to the ledger's amount, and run `edgereel operator test-wallet`.",
	WinDiffers: "If the round was resolved after a restore, the casino's amount is what the player won, so move no money. " +
		"Otherwise check the unit of the file's amounts, and have the casino correct the balance to the ledger's amount." + lostPrize,
	RefundDiffers:    "Have the casino correct the refund to the amount of the bet, and run `edgereel operator test-wallet`.",
	RefundWithoutBet: "Unless an earlier file has the bet without a win or a refund, this refund was not due. The casino decides whether to debit it. Run `edgereel operator test-wallet`.",
	MissingRefund:    "Unless staff have settled it by hand, have the casino refund the bet, because Edgereel no longer sends its cancellation. Run `edgereel operator test-wallet`.",
	PlayerDiffers: "Check that the column has the ids with which games are launched, and that no spreadsheet has changed them; --column player=HEADING names another. " +
		"If it does, have the casino move the transaction to the wallet's player.",
	CancelledRound: "The player has played without paying. Ask the casino who cancelled the bet; it decides whether to debit the player again.",
	SettledOpenRound: "The round was finished in history that a restore has lost. End it with `edgereel round resolve`. " +
		"Its win has the id that the casino has booked, so the player is not paid again." + lostPrize,
	Duplicate: "Remove the row if exports overlap. If the casino has booked it twice, have it reverse one booking, and run `edgereel operator test-wallet`.",
	Refused: "Have the casino fix the cause, and the item is delivered within ten minutes, unless a settlement has been requested. " +
		"Or stop the retries with `edgereel operator settle ID --as remove`, check that the casino has not booked the item, " +
		"have it correct the balance by hand, and then give the second approval.",
	InDoubt: "If the file reaches to the time at which the old cluster stopped, refund the bet with `edgereel operator settle ID --as cancel`.",

	InOutbox:    "Nothing, unless it stays there: `edgereel operator outbox` shows its state. A held item needs `edgereel operator set OPERATOR --resume-outbox`.",
	NearEdge:    "Compare a file and a range that span this edge, because two ranges that only adjoin can both pass although money is missing. A daily job does so if its ranges overlap.",
	NotCompared: "Compare it by hand with the earlier files, or run the command again when the nodes can read that history.",
}

// lostPrize ends the advice for a win that a restore may have lost.
const lostPrize = " If a restore has put its jackpot prize back into the pot, correct the pot with `edgereel operator jackpots adjust`."

// The advice for an outbox item depends on what the file shows.
const (
	removeItem      = "Move no money. End the item with `edgereel operator settle ID --as remove`."
	widenForInDoubt = "Compare a file and a range that begin before this bet."
	awaitUnmatched  = "Ask the casino to accept the cancellation, which is repeated for a limited time. Refund nothing by hand while `edgereel operator outbox` lists it. " +
		"Once it has left the outbox, compare a file that reaches from this bet until then."
)

// findTheBet is the advice for an unknown win alone, which may also repeat one that was delivered long ago.
const findTheBet = "Look for the round in the earlier files. If they have its bet and no win, a restore has probably lost it, so move no money " +
	"and add it to the revenue reports by hand. Otherwise the casino has paid a win that was not due."

const refundedInFull = "Move no money: the bet was refunded in full. Unless a restore has lost it, ask the casino where it came from."

// askForLosses precedes the advice to refund a bet, because a round that the player lost looks
// like a bet that was never played if its win of 0 is left out.
const askForLosses = "The file has no win of 0. If the export omits such rows, the player may have played and lost, so first compare a file that has them. "
