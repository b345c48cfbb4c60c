package verify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// jackpotCheck is the Problem.Check of a violated jackpot invariant.
const jackpotCheck = "jackpot"

// Jackpots says what a run examined of the progressive jackpots.
type Jackpots struct {
	Pots     int      `json:"pots"`
	Draws    int      `json:"draws"`    // the hits and misses that this run read; nodes repeat them with their steps
	Redrawn  int      `json:"redrawn"`  // draws that were repeated locally from a revealed seed
	Wins     int      `json:"wins"`     // the prizes that this run read
	Declined int      `json:"declined"` // claims on a capped pot that did not drop
	Waiting  int      `json:"waiting"`  // claims that were not paid yet
	Notes    []string `json:"notes"`    // what could not be checked, and what restores left unpaid

	termsUnknown, claimsUnknown, winsUnknown, potsUnknown, declinedUnrecorded int
}

func (j *Jackpots) add(other *Jackpots) {
	j.Draws += other.Draws
	j.Redrawn += other.Redrawn
	j.Wins += other.Wins
	j.Declined += other.Declined
	j.termsUnknown += other.termsUnknown
	j.claimsUnknown += other.claimsUnknown
	j.potsUnknown += other.potsUnknown
	j.declinedUnrecorded += other.declinedUnrecorded
}

// potAudit compares the shards' journals with their counters, with each other and with the registry.
type potAudit struct {
	Jackpots
	wins     map[wallet.PotID][]win
	declined map[wallet.PotID]decline // the claims that no win follows in their shard
	owners   map[uint32]map[wallet.ID]string
	problems []check.Problem

	// readings holds those of cap rule 2 or 3 in the present epoch, and leastPaidMinor what they imply.
	readings       map[wallet.PotID][]readingRange
	leastPaidMinor map[wallet.PotID]int64
}

func (p *potAudit) note(applies bool, format string, args ...any) {
	if applies {
		p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
	}
}

func potProblem(kind string, id wallet.PotID, shard uint32, seq uint64, format string, args ...any) check.Problem {
	return check.Problem{Check: kind, Shard: shard, Seq: seq, Detail: fmt.Sprintf("jackpot %s: ", id) + fmt.Sprintf(format, args...)}
}

func (p *potAudit) fault(id wallet.PotID, shard uint32, seq uint64, format string, args ...any) {
	p.problems = append(p.problems, potProblem(jackpotCheck, id, shard, seq, format, args...))
}

func sortedPots[V any](m map[wallet.PotID]V) []wallet.PotID {
	return slices.SortedFunc(maps.Keys(m), wallet.PotID.Compare)
}

// checkJackpots sets r.Jackpots if there are any, and returns the problems that no single record shows.
func (r *Report) checkJackpots(ctx context.Context, cfg *Config, replicas []*replica, shards []*inspection, goal map[uint32]uint64) ([]check.Problem, error) {
	p := &potAudit{
		Jackpots: Jackpots{Notes: []string{}}, owners: map[uint32]map[wallet.ID]string{},
		wins: map[wallet.PotID][]win{}, declined: map[wallet.PotID]decline{},
		readings: map[wallet.PotID][]readingRange{}, leastPaidMinor: map[wallet.PotID]int64{},
	}
	unread, dropped := maps.Clone(goal), false
	for _, x := range shards {
		if a := x.first.audit; a != nil {
			head := x.holders[0].heads[a.shard]
			last, _ := a.chain.Head()
			whole := !a.Partial && last == head.GetShardSeq()
			if whole {
				delete(unread, a.shard)
			}
			p.add(&a.jackpots)
			p.owners[a.shard] = a.Jackpots.Owners
			p.Waiting += len(a.Jackpots.Claims)
			p.compareCounters(a, head, whole)
			if dropped = dropped || a.Jackpots.DroppedReadings; a.Epoch == head.GetEpoch() {
				p.collectReadings(a)
			}
		}
	}
	for _, id := range sortedPots(p.wins) {
		p.checkWins(id)
	}
	for _, id := range sortedPots(p.readings) {
		p.leastPaidMinor[id] = p.checkReadings(id)
	}
	if err := p.compareRegistry(ctx, cfg, replicas, cfg.Copies == nil && len(r.Unreachable) == 0); err != nil {
		return nil, err
	}
	p.note(len(unread) > 0, "taken as given: the counters of shards %v, whose journals were not read in full; not checked: the prizes in the unread parts", slices.Sorted(maps.Keys(unread)))
	p.note(p.termsUnknown > 0, "not checked: whether %d rounds drew under their brand's terms, because this run did not read the brand's settings or the wallet's opening", p.termsUnknown)
	p.note(p.claimsUnknown > 0, "not checked: the claims of %d payments, which precede what was read", p.claimsUnknown)
	p.note(p.winsUnknown > 0, "not checked: the ranges of %d prizes, because their wallets' openings were not read and several brands have a pot of that name", p.winsUnknown)
	p.note(p.declinedUnrecorded > 0, "checked only against a lower bound: the amounts at which capped pots declined %d claims, because cap rule 1 does not record them", p.declinedUnrecorded)
	p.note(p.potsUnknown > 0, "taken as given: the capped pots by which %d rounds were decided, because their journals were not read in full", p.potsUnknown)
	p.note(dropped, "not checked against other shards' wins: what the shards knew of capped pots before a restore or a gap in their journals")
	p.note(len(p.readings) > 0, "not checked: how soon the shards learned of each other's contributions between two wins of a capped pot")
	if p.Pots > 0 || p.Draws > 0 {
		r.Jackpots = &p.Jackpots
	}
	return p.problems, nil
}

// potSums is what a shard has put into a pot and paid from it.
type potSums struct {
	contributed            wallet.PotAmount
	paidMinor, paidToMinor int64
	waiting                uint32
}

func sumsOf(c *edgereelv1.JackpotCounter) potSums {
	return potSums{jackpot.AmountFrom(c.GetContributed()), c.GetPaidMinor(), c.GetPaidToMinor(), c.GetWaitingClaims()}
}

func (s potSums) plus(t potSums) potSums {
	return potSums{s.contributed.Plus(t.contributed), s.paidMinor + t.paidMinor, max(s.paidToMinor, t.paidToMinor), s.waiting + t.waiting}
}

func (s potSums) String() string {
	return fmt.Sprintf("contributions of %s, %d paid in ranges up to %d, and %d waiting claims", exactText(s.contributed), s.paidMinor, s.paidToMinor, s.waiting)
}

func exactText(a wallet.PotAmount) string { return fmt.Sprintf("%d.%06d", a.Minor, a.Micros) }

// group merges the pots that differ only in their operator, if the journal does not tell them apart.
func (s *jackpotState) group(id wallet.PotID) wallet.PotID {
	shared := id
	if shared.Operator = ""; s.Pots[shared] != nil {
		return shared
	}
	return id
}

// compareCounters checks a shard's counters, and collects its wins. A part of a journal only sets a lower bound.
func (p *potAudit) compareCounters(a *auditor, head *edgereelv1.ShardHead, whole bool) {
	s := &a.Jackpots
	read, counted, members := map[wallet.PotID]potSums{}, map[wallet.PotID]potSums{}, map[wallet.PotID][]wallet.PotID{}
	for _, c := range head.GetJackpots() {
		id := jackpot.PotIDFrom(c.GetPot())
		group := s.group(id)
		read[group], counted[group], members[group] = potSums{}, counted[group].plus(sumsOf(c)), append(members[group], id)
	}
	add := func(id wallet.PotID, sums potSums) { read[s.group(id)] = read[s.group(id)].plus(sums) }
	for _, c := range s.Claims {
		add(c.Pot, potSums{waiting: 1})
	}
	for id, pot := range s.Pots {
		add(id, potSums{contributed: pot.Contributed})
		for _, w := range pot.Wins {
			add(id, potSums{paidMinor: w.ToMinor - w.FromMinor, paidToMinor: w.ToMinor})
		}
		if len(members[id]) == 1 {
			id = members[id][0]
		}
		if id.Operator == "" {
			p.winsUnknown += len(pot.Wins)
			continue
		}
		for _, w := range pot.Wins {
			w.current = w.Epoch == head.GetEpoch()
			p.wins[id] = append(p.wins[id], w)
		}
		if a.Epoch == head.GetEpoch() {
			p.declined[id] = p.declined[id].stricter(pot.Declined)
		}
	}
	for _, id := range sortedPots(read) {
		got, want := counted[id], read[id]
		if whole && got != want || got.contributed.Less(want.contributed) || got.paidMinor < want.paidMinor || got.paidToMinor < want.paidToMinor {
			p.fault(id, head.GetShard(), head.GetShardSeq(), "the shard counts %v, but its journal has %v", got, want)
		}
	}
}

// checkWins follows a pot's winners in order. The registry reads a shard's counter with each of its
// claims, so a prize must include what the winners' shards had counted until their hits.
func (p *potAudit) checkWins(id wallet.PotID) {
	slices.SortFunc(p.wins[id], func(a, b win) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.Shard, b.Shard), cmp.Compare(a.Seq, b.Seq))
	})
	var previous win
	var leastMinor int64
	counted := map[uint32]int64{}
	for _, w := range p.wins[id] {
		grownMinor := max(0, w.ContributedMinor-counted[w.Shard])
		counted[w.Shard] += grownMinor
		leastMinor += grownMinor
		switch {
		case w.FromMinor < previous.ToMinor || w.Number == previous.Number:
			p.fault(id, w.Shard, w.Seq, "win %d, from %d to %d, overlaps win %d, from %d to %d, which shard %d paid at sequence %d",
				w.Number, w.FromMinor, w.ToMinor, previous.Number, previous.FromMinor, previous.ToMinor, previous.Shard, previous.Seq)
		case w.Empties && w.ToMinor < leastMinor:
			p.fault(id, w.Shard, w.Seq, "win %d is less than the pot: it ends at %d, after contributions of at least %d", w.Number, w.ToMinor, leastMinor)
		}
		p.problems = append(p.problems, w.Declined.check(id, w.FromMinor)...)
		previous = w
	}
}
