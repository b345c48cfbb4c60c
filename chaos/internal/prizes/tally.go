package prizes

import (
	"context"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/wallet"
)

// Tally counts the prizes that a run's players received.
type Tally struct {
	Transfer int `json:"transfer"` // prizes of the transfer brand
	Seamless int `json:"seamless"` // prizes of the seamless brand
	Capped   int `json:"capped"`   // prizes of the capped tier, in both brands
	// Simultaneous counts the winners whose call overlapped with that of the pot's previous
	// winner, on another shard.
	Simultaneous int `json:"simultaneous"`
	// Displays counts the displayed pots that were compared with their next winner's prize.
	Displays int `json:"displays"`
	// RestoredClaims counts the claims that were decided in a later epoch than their hit.
	RestoredClaims int `json:"-"`
	// Violations describes each prize that differs from what players were told, and what was left unpaid.
	Violations []string `json:"violations"`
}

type position struct {
	shard uint32
	seq   uint64
}

type payment struct {
	Win
	position
	prizeMinor int64
}

// Count compares the journals that a verification has read with what the players saw.
func Count(ctx context.Context, nodes []verify.Node, report *verify.Report, records []history.Record, displays []Display) (*Tally, error) {
	var payments []payment
	read, restored := map[uint32]bool{}, 0
	for _, replica := range report.Replicas {
		i := slices.IndexFunc(nodes, func(n verify.Node) bool { return n.Name() == replica.Node })
		if i < 0 || read[replica.Shard] || replica.ShardSeq == 0 {
			continue
		}
		read[replica.Shard] = true
		err := nodes[i].ReadJournal(ctx, replica.Shard, 1, replica.ShardSeq, func(entry *edgereelv1.JournalEntry) error {
			op, err := wallet.DecodeOp(entry.GetInput())
			pay, ok := op.(*wallet.PayJackpot)
			if !ok {
				return err
			}
			res, err := wallet.DecodeResult(entry.GetResult())
			if err == nil && res.Epoch != pay.Claim.Epoch {
				restored++
			}
			if err == nil && pay.Number > 0 {
				win := Win{!res.Casino.Bet.IsZero(), res.Jackpot.Tier, pay.Number}
				payments = append(payments, payment{win, position{replica.Shard, res.Seq}, res.Jackpot.PrizeMinor})
			}
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("read the prizes of shard %d: %w", replica.Shard, err)
		}
	}
	t := count(payments, records, displays)
	t.RestoredClaims = restored
	for _, node := range nodes {
		state, err := node.GetShards(ctx)
		if err != nil {
			return nil, fmt.Errorf("read the pots of %s: %w", node.Name(), err)
		}
		if !isIdle(state) {
			t.Violations = append(t.Violations, fmt.Sprintf("%s has a jackpot claim that was never paid, or a contribution that is in no pot", node.Name()))
		}
	}
	return t, nil
}

func count(payments []payment, records []history.Record, displays []Display) *Tally {
	t := &Tally{Violations: []string{}}
	calls, paid := map[position]*history.Record{}, map[Win]payment{}
	for i := range records {
		if r := &records[i]; r.Kind == history.KindPlay && r.Effect == history.Applied && calls[position{r.Shard, r.ShardSeq}] == nil {
			calls[position{r.Shard, r.ShardSeq}] = r
		}
	}
	for _, p := range payments {
		paid[p.Win] = p
	}
	for _, p := range payments {
		if call := calls[p.position]; call != nil {
			t.add(p, call, calls[paid[Win{p.Seamless, p.Tier, p.Number - 1}].position])
		}
	}
	for _, d := range displays {
		if p, won := paid[d.Win]; won {
			if t.Displays++; p.prizeMinor < d.AmountMinor {
				t.violation(p, "players saw a pot of %d", d.AmountMinor)
			}
		}
	}
	return t
}

// add counts a prize. previous is the call of the pot's previous winner, or nil.
func (t *Tally) add(p payment, call, previous *history.Record) {
	if p.Seamless {
		t.Seamless++
	} else {
		t.Transfer++
	}
	if p.Tier == cappedTier {
		if t.Capped++; p.prizeMinor > capMinor {
			t.violation(p, "the cap is %d", capMinor)
		}
	}
	if call.PrizeMinor != p.prizeMinor {
		t.violation(p, "its response named a prize of %d", call.PrizeMinor)
	}
	switch {
	case previous == nil:
	case call.ReturnNS < previous.CallNS:
		t.violation(p, "the previous winner had not played yet")
	case call.CallNS < previous.ReturnNS && call.Shard != previous.Shard:
		t.Simultaneous++
	}
}

func (t *Tally) violation(p payment, format string, args ...any) {
	t.Violations = append(t.Violations, fmt.Sprintf("jackpot win %d of tier %s paid %d in shard %d at %d, but %s",
		p.Number, p.Tier, p.prizeMinor, p.shard, p.seq, fmt.Sprintf(format, args...)))
}

// Gaps lists the reasons why the run shows nothing about jackpots.
func (t *Tally) Gaps(seamless bool) (gaps []string) {
	if t.Transfer == 0 {
		gaps = append(gaps, "no player of the transfer brand won a jackpot")
	}
	if seamless && t.Seamless == 0 {
		gaps = append(gaps, "no player of the seamless brand won a jackpot")
	}
	if t.Displays == 0 {
		gaps = append(gaps, "no jackpot that a player had seen was won")
	}
	return gaps
}

func (t *Tally) String() string {
	return fmt.Sprintf("%d transfer and %d seamless prizes, of which %d were capped and %d simultaneous; %d displayed pots were compared",
		t.Transfer, t.Seamless, t.Capped, t.Simultaneous, t.Displays)
}
