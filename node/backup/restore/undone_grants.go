package restore

import (
	"strings"

	"github.com/edgereel/edgereel/wallet"
)

const grantsHeader = "time,operator,kind,grant_id,wallet,currency,games,stake_minor,rounds,expires_at_ms,max_win_minor,revived_rounds,shard,sequence,epoch,reason"

// UndoneGrant is a grant of free rounds, or its cancellation. A cancellation has no terms.
type UndoneGrant struct {
	Origin

	Kind          string   `json:"kind"` // grant_free_rounds or cancel_free_rounds
	GrantID       string   `json:"grant_id"`
	Games         []string `json:"games"`
	StakeMinor    int64    `json:"stake_minor"`
	Rounds        uint32   `json:"rounds"`
	ExpiresAtMS   int64    `json:"expires_at_ms"`
	MaxWinMinor   int64    `json:"max_win_minor"`
	RevivedRounds uint32   `json:"revived_rounds"` // always 0, because a restore repeats the cancellations
	Reason        string   `json:"reason"`
}

func (g UndoneGrant) row() []string {
	return cells(TimeText(g.TimeMS), g.Operator, g.Kind, g.GrantID, g.Wallet, g.Currency, strings.Join(g.Games, " "),
		g.StakeMinor, g.Rounds, g.ExpiresAtMS, g.MaxWinMinor, g.RevivedRounds, g.Shard, g.ShardSeq, g.Epoch, g.Reason)
}

// undoneGrant reports false if the operation is neither a grant nor a cancellation.
func (s *shard) undoneGrant(op wallet.Op, res *wallet.Result) (UndoneGrant, bool) {
	g := UndoneGrant{Kind: op.Kind().String(), GrantID: res.Free.GrantID, Games: []string{}, Reason: wallet.MetaOf(op).Reason}
	switch o := op.(type) {
	case *wallet.GrantFreeRounds:
		g.Games, g.StakeMinor, g.Rounds, g.ExpiresAtMS, g.MaxWinMinor = o.Games, o.StakeMinor, o.Rounds, o.ExpiresAtMS, o.MaxWinMinor
	case *wallet.CancelFreeRounds:
	default:
		return UndoneGrant{}, false
	}
	g.Origin = s.originOf(res)
	return g, true
}
