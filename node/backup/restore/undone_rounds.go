package restore

import (
	"cmp"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/internal/csvtext"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/amounts"
)

const roundsHeader = "time,operator,status,round,wallet,currency,cost_minor,win_minor,net_minor,game,grant_id,shard,sequence,epoch,casino_round"

// Statuses of an undone round.
const (
	roundSettled = "settled" // it began and ended after the restored position
	roundOpen    = "open"    // it began after that position, and was open at the end of the backup
	roundFrozen  = "frozen"  // it began earlier, so the new cluster has it as a frozen round
)

// UndoneRounds sums up the undone rounds of one wallet that had been settled.
type UndoneRounds struct {
	Operator string `json:"operator"`
	Wallet   string `json:"wallet"`
	Currency string `json:"currency"`
	Rounds   int    `json:"rounds"`
	NetMinor int64  `json:"net_minor"` // wins less costs: the correction that lets these rounds stand
}

// undoneRound is the part of a round after the restored position.
type undoneRound struct {
	status              string
	costMinor, winMinor int64
	last                *wallet.Result
}

// roundList writes one row for each undone round of a shard.
type roundList struct {
	shard  *shard
	out    csvtext.Writer
	open   map[wallet.Ref]*undoneRound
	rows   int
	totals []UndoneRounds
	// index has each wallet's position in totals.
	index map[wallet.ID]int
}

func newRoundList(s *shard, out csvtext.Writer) *roundList {
	return &roundList{shard: s, out: out, open: map[wallet.Ref]*undoneRound{}, index: map[wallet.ID]int{}}
}

// add follows the next undone operation.
func (l *roundList) add(op wallet.Op, res *wallet.Result) error {
	money, ref := amounts.Of(op, res), wallet.Ref{Wallet: res.Wallet, Number: res.Round}
	if op.Kind() != wallet.KindPlay && !money.EndsRound {
		return nil
	}
	round := cmp.Or(l.open[ref], &undoneRound{status: roundFrozen})
	round.costMinor, round.winMinor, round.last = round.costMinor+money.StakeMinor, money.PaidMinor, res
	if money.OpensRound {
		round.status = roundOpen
	}
	if !money.EndsRound {
		l.open[ref] = round
		return nil
	}
	delete(l.open, ref)
	if round.status == roundOpen {
		round.status = roundSettled
	}
	return l.write(round)
}

// finish writes the rounds that did not end.
func (l *roundList) finish() error {
	for _, round := range slices.SortedFunc(maps.Values(l.open), func(a, b *undoneRound) int { return cmp.Compare(a.last.Seq, b.last.Seq) }) {
		if err := l.write(round); err != nil {
			return err
		}
	}
	return nil
}

func (l *roundList) write(round *undoneRound) error {
	res, from, netMinor := round.last, l.shard.originOf(round.last), round.winMinor-round.costMinor
	if l.rows++; round.status == roundSettled {
		i, known := l.index[res.Wallet]
		if !known {
			i = len(l.totals)
			l.index[res.Wallet], l.totals = i, append(l.totals, UndoneRounds{Operator: from.Operator, Wallet: from.Wallet, Currency: from.Currency})
		}
		l.totals[i].Rounds++
		l.totals[i].NetMinor += netMinor
	}
	casinoRound := ""
	if !res.Casino.Bet.IsZero() {
		casinoRound = res.Casino.Bet.String()
	}
	return l.out.Write(cells(TimeText(from.TimeMS), from.Operator, round.status, wallet.Ref{Wallet: res.Wallet, Number: res.Round}, from.Wallet, from.Currency,
		round.costMinor, round.winMinor, netMinor, res.Game, res.Free.GrantID, from.Shard, from.ShardSeq, from.Epoch, casinoRound))
}
