package sqlstore

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	potColumns = "operator, pool, currency, tier"
	potSums    = "contributions_minor, contributions_micros, wins, prizes_minor, seeds_minor"
)

// A pot changes when a round opens and when it gets its prize, which can be days before it closes.
var dailyJackpots = &totalsTable{
	name: "daily_jackpots", keys: accountKeys + ", shard, pool, tier", sums: potSums, isEmpty: "(contributions_minor, contributions_micros, wins) = (0, 0, 0)",
	keyValues: func(k totalKey) []any { return append(accountValues(k), k.shard, k.pool, k.tier) },
}

// roundJackpot is what a round has put into a pool, and the part of its win that came from there.
type roundJackpot struct {
	pool string
	// contributions is empty, or a JSON object with each tier's minor units, to six decimals.
	contributions string
	winMinor      int64
}

func jackpotOf(opening *edgereelv1.FeedEvent) roundJackpot {
	j := roundJackpot{pool: opening.GetJackpot().GetPool(), winMinor: opening.GetJackpot().GetPrizeMinor()}
	var members []string
	for _, c := range opening.GetJackpotContributions() {
		j.pool, members = c.GetPool(), append(members, fmt.Sprintf("%q:%d.%06d", c.GetTier(), c.GetAmount().GetMinor(), c.GetAmount().GetMicros()))
	}
	if members != nil {
		j.contributions = "{" + strings.Join(members, ",") + "}"
	}
	return j
}

// byTier reads what jackpotOf has written. The name of a tier has no punctuation of JSON.
func (j roundJackpot) byTier() iter.Seq2[string, sums] {
	return func(yield func(string, sums) bool) {
		for member := range slices.Chunk(strings.FieldsFunc(j.contributions, func(r rune) bool { return strings.ContainsRune(`{":.,}`, r) }), 3) {
			var amount sums
			for i, digits := range member[1:] {
				amount[i], _ = strconv.ParseInt(digits, 10, 64) // jackpotOf has formatted it
			}
			if !yield(member[0], amount) {
				return
			}
		}
	}
}

const prizeColumns = "shard, seq, time_ms, day, operator, currency, exponent, round, pool, tier, prize_minor, seed_minor"

// prize is a row of jackpot_prizes.
type prize struct {
	operation

	round, pool, tier     string
	prizeMinor, seedMinor int64
}

func (p *prize) fields() []any {
	return []any{&p.shard, &p.seq, &p.timeMS, &p.day, &p.operator, &p.currency, &p.exponent, &p.round, &p.pool, &p.tier, &p.prizeMinor, &p.seedMinor}
}

func (o *operation) jackpotKey(pool, tier string) totalKey {
	key := o.balanceKey()
	key.shard, key.pool, key.tier = o.shard, pool, tier
	return key
}

func (in increments) addJackpots(c *changes) {
	for i := range c.prizes {
		p := &c.prizes[i]
		in.add(dailyJackpots, p.jackpotKey(p.pool, p.tier), sums{2: 1, p.prizeMinor, p.seedMinor})
	}
	openings := map[int64]roundJackpot{}
	for _, rounds := range [][]round{c.rounds, c.openAfter} {
		for i := range rounds {
			if r := &rounds[i]; r.jackpot.contributions != "" {
				openings[r.openedSeq] = r.jackpot
			}
		}
	}
	if len(openings) == 0 {
		return
	}
	for s := range c.allSteps() {
		j := openings[s.seq]
		for tier, amount := range j.byTier() {
			in.add(dailyJackpots, s.jackpotKey(j.pool, tier), amount)
		}
	}
}

// withoutPrizes takes the prizes that a restore has lost away from their rounds.
func withoutPrizes(rounds []round, lost []prize) []round {
	for i := range rounds {
		if r := &rounds[i]; r.jackpot.winMinor != 0 && slices.ContainsFunc(lost, func(p prize) bool { return p.round == r.id }) {
			r.jackpot.winMinor = 0
		}
	}
	return rounds
}
