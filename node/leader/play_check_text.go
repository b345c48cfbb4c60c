package leader

import (
	"fmt"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// The sentences of a PlayCheck are written here, so that the console, the command and a brand's own
// tools all say the same.

func summarizeRounds(lines []*edgereelv1.RoundCheck) (verdict, summary string) {
	paid, other := map[string]int{}, map[string]int{}
	games := map[string]bool{}
	for _, line := range lines {
		if games[line.GetGame()] = true; line.GetKind() == roundPaid {
			paid[line.GetVerdict()]++
		} else {
			other[line.GetVerdict()]++
		}
	}
	switch {
	case len(games) == 0:
		return verdictNo, "The player cannot play, because the brand offers no games."
	case paid[verdictYes] == len(games):
		return verdictYes, "The player can start a paid round in every game."
	case paid[verdictYes] > 0:
		return verdictYes, fmt.Sprintf("The player can start a paid round in %d of %d games.", paid[verdictYes], len(games))
	case paid[verdictUnknown] > 0:
		return verdictUnknown, "The player may be able to play, but not everything could be checked."
	case other[verdictYes] > 0:
		return verdictLimited, "The player cannot start a paid round, but can play a free or an unfinished one."
	case other[verdictUnknown] > 0:
		return verdictUnknown, "The player cannot start a paid round, but may be able to play a free or an unfinished one."
	}
	return verdictNo, "The player cannot play."
}

func explainAccepted(v *wallet.View, attempt *wallet.Attempt) string {
	switch {
	case attempt.Continues:
		return "The player can continue an unfinished round, and must finish it before the next."
	case attempt.Request.GrantID != "":
		return "A free round passes the checks."
	}
	return fmt.Sprintf("A round for %s passes the checks.", moneytext.Of(attempt.PriceMinor, v.Currency))
}

// explainRefusal rewords the usual refusals, whose own texts are written for developers.
func explainRefusal(v *wallet.View, attempt *wallet.Attempt, refusal *wallet.Refusal) (text string) {
	money := func(minor int64) string { return moneytext.Of(minor, v.Currency) }
	costs := "The cheapest round costs " + money(attempt.PriceMinor)
	if attempt.Request.GrantID != "" {
		costs = "The free round's stake is " + money(attempt.Request.StakeMinor)
	}
	switch code, limit := refusal.Code, refusingLimit(v, refusal); {
	case code == wallet.CodePlayerBlocked:
		return strings.ToUpper(refusal.Detail[:1]) + refusal.Detail[1:] + "."
	case code == wallet.CodeRoundFrozen:
		text = "A round is frozen, and staff must resolve it."
	case code == wallet.CodeJackpotBusy:
		text = "A round is waiting for a jackpot's decision. If that lasts, an administrator should run edgereel doctor."
	case code == wallet.CodeOtherGameActive:
		text = "Only one game may be played at a time, and the player has just played another."
	case code == wallet.CodeNotOffered && attempt.Request.Mode == "":
		text = fmt.Sprintf("The brand's catalogue or its jurisdiction does not offer the game in %s.", v.Currency.Code)
	case code == wallet.CodeInsufficientFunds && v.DebtMinor != 0:
		text = fmt.Sprintf("The balance is empty, and deposits first repay a debt of %s.", money(v.DebtMinor))
	case code == wallet.CodeInsufficientFunds && v.ReservedMinor != 0:
		text = fmt.Sprintf("%s, the balance is %s, and %s is reserved for payments that a restore has undone.", costs, money(v.BalanceMinor), money(v.ReservedMinor))
	case code == wallet.CodeInsufficientFunds:
		text = fmt.Sprintf("%s, and the balance is %s.", costs, money(v.BalanceMinor))
	case code == wallet.CodeStakeLimit && refusal.Resume == nil:
		text = costs + ", which is outside the limits of the game, the brand's catalogue or its jurisdiction."
	case limit == nil:
		return fmt.Sprintf("The round is refused with %s: %s.", code, refusal.Detail)
	case limit.LimitedIn != "":
		text = fmt.Sprintf("The player has a loss limit in %s, and needs one in %s.", limit.LimitedIn, v.Currency.Code)
	case limit.Kind == wallet.SessionTime:
		text = "The session time limit is reached."
	case limit.Kind == wallet.StakeCap:
		text = fmt.Sprintf("%s, and the player's stake cap is %s.", costs, money(limit.Value))
	default:
		name := strings.ReplaceAll(limit.Kind.String(), "_", " ")
		text = fmt.Sprintf("%s, and %s is left of the %s limit of %s.", costs, money(max(limit.Value-limit.Used, 0)), name, money(limit.Value))
	}
	if r := refusal.Resume; r != nil && r.AtMS != 0 {
		text += " This lasts until " + time.UnixMilli(r.AtMS).UTC().Format(time.DateTime) + " UTC."
	}
	return text
}

// refusingLimit returns the player's limit that a refusal names, or nil.
func refusingLimit(v *wallet.View, refusal *wallet.Refusal) *wallet.LimitView {
	if refusal.Resume == nil {
		return nil
	}
	i := slices.IndexFunc(v.Limits, func(l wallet.LimitView) bool {
		if l.LimitedIn != "" {
			return refusal.Resume.Limit == "other_currency"
		}
		return refusal.Resume.Limit == l.Kind.String()
	})
	if i < 0 {
		return nil
	}
	return &v.Limits[i]
}
