package testcasino

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/wallet"
)

// Journals is a node, or an offline copy of one.
type Journals interface {
	GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error)
	ReadJournal(ctx context.Context, shard uint32, fromSeq, toSeq uint64, visit func(*edgereelv1.JournalEntry) error) error
}

// Ledger is what the journals say about the bets of seamless wallets.
type Ledger struct {
	// Rounds is keyed by the id that the casino sees.
	Rounds map[string]sandbox.Round
	// Cancellations counts the bets that were cancelled, whether or not the casino had booked them.
	Cancellations int
}

// ReadLedger reads each shard's journal from the node that has the most of it.
func ReadLedger[N Journals](ctx context.Context, nodes []N) (*Ledger, error) {
	type replica struct {
		node N
		seq  uint64
	}
	longest := map[uint32]replica{}
	for _, node := range nodes {
		heads, err := node.GetShards(ctx)
		if err != nil {
			return nil, fmt.Errorf("list a node's shards: %w", err)
		}
		for _, head := range heads.GetShards() {
			if head.GetShardSeq() > longest[head.GetShard()].seq {
				longest[head.GetShard()] = replica{node, head.GetShardSeq()}
			}
		}
	}
	l := &Ledger{Rounds: map[string]sandbox.Round{}}
	for shard, r := range longest {
		if err := r.node.ReadJournal(ctx, shard, 1, r.seq, l.add); err != nil {
			return nil, fmt.Errorf("read the journal of shard %d: %w", shard, err)
		}
	}
	return l, nil
}

func (l *Ledger) add(entry *edgereelv1.JournalEntry) error {
	res, err := wallet.DecodeResult(entry.GetResult())
	if err != nil || res.Casino.Bet.IsZero() {
		return err
	}
	op, err := wallet.DecodeOp(entry.GetInput())
	if err != nil {
		return err
	}
	id := res.Casino.Bet.String()
	switch o := op.(type) {
	case *wallet.Play, *wallet.PayJackpot:
		round := sandbox.Round{CostMinor: l.Rounds[id].CostMinor + res.CostMinor, Open: res.RoundOpen}
		if !round.Open {
			round.PaidMinor, round.PrizeMinor = res.RoundWinMinor, res.Jackpot.PrizeMinor
		}
		l.Rounds[id] = round
	case *wallet.Resolve:
		l.Rounds[id] = sandbox.Round{CostMinor: l.Rounds[id].CostMinor, PaidMinor: res.WinMinor, PrizeMinor: res.Jackpot.PrizeMinor}
	case *wallet.Delivery:
		if o.Outcome == wallet.BetUncertain || o.Outcome == wallet.BetDeclined {
			l.Cancellations++
		}
	}
	return nil
}

// Comparison compares a casino's books with the ledger.
type Comparison struct {
	Rounds, Cancellations int
	// Refunds counts the cancellations whose bet the casino had debited.
	Refunds int
	// DifferenceMinor is what the casino has given the players, minus what the ledger has.
	DifferenceMinor int64
	// Differences describes each round or bet on which the two disagree.
	Differences []string
}

// Compare compares the ledger with a casino's entries. The outboxes must be empty.
func (l *Ledger) Compare(entries []sandbox.Entry) Comparison {
	c := Comparison{Rounds: len(l.Rounds), Cancellations: l.Cancellations, Differences: append([]string{}, sandbox.Differences(entries, l.Rounds)...)}
	for _, round := range l.Rounds {
		c.DifferenceMinor -= round.PaidMinor - round.CostMinor
	}
	for _, e := range entries {
		switch e.Type {
		case pam.TypeWithdraw:
			c.DifferenceMinor -= e.AmountMinor
		case pam.TypeCancel:
			c.Refunds++
			fallthrough
		default:
			c.DifferenceMinor += e.AmountMinor
		}
	}
	return c
}
