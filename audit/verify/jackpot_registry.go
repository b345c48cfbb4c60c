package verify

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

const (
	potPause = 500 * time.Millisecond
	// potPatience times Config.CatchUp covers an election and the registry's next reading.
	potPatience = 3
)

// potView holds the newest accounts and counters that the nodes reported at about the same time.
type potView struct {
	// accounts has every pot. The value is nil if only shards know it.
	accounts map[wallet.PotID]*edgereelv1.JackpotAccount
	counters map[wallet.PotID]map[uint32]potSums
	// others holds what each shard knows to have gone into a pot from elsewhere, under cap rule 2 or 3.
	others map[wallet.PotID]map[uint32]int64
	// newest holds the replica that reported each shard's counters.
	newest map[uint32]*replica
	// absent lists the shards of which no replica responded.
	absent              []uint32
	restored, restoring bool
}

func viewPots(replicas []*replica) *potView {
	v := &potView{accounts: map[wallet.PotID]*edgereelv1.JackpotAccount{}, counters: map[wallet.PotID]map[uint32]potSums{}, newest: map[uint32]*replica{}}
	v.others = map[wallet.PotID]map[uint32]int64{}
	held := shardsOf(replicas)
	for _, shard := range held {
		v.newest[shard] = slices.MaxFunc(replicas, func(a, b *replica) int {
			return cmp.Compare(a.heads[shard].GetShardSeq(), b.heads[shard].GetShardSeq())
		})
		head := v.newest[shard].heads[shard]
		v.restored = v.restored || head.GetEpoch() > 1
		for _, c := range head.GetJackpots() {
			id := jackpot.PotIDFrom(c.GetPot())
			if v.counters[id] == nil {
				v.counters[id], v.others[id], v.accounts[id] = map[uint32]potSums{}, map[uint32]int64{}, nil
			}
			if v.counters[id][shard] = sumsOf(c); c.OthersMinor != nil {
				v.others[id][shard] = c.GetOthersMinor()
			}
		}
	}
	opened := slices.ContainsFunc(replicas, func(r *replica) bool { return len(r.pots) > 0 && !r.restoring })
	for _, r := range replicas {
		v.absent = append(v.absent, r.others...)
		if r.restoring && opened {
			continue
		}
		v.restoring = v.restoring || r.restoring
		for _, a := range r.pots {
			if id := jackpot.PotIDFrom(a.GetPot()); !isOlder(a, v.accounts[id]) {
				v.accounts[id] = a
			}
		}
	}
	slices.Sort(v.absent)
	v.absent = slices.DeleteFunc(slices.Compact(v.absent), func(shard uint32) bool { return slices.Contains(held, shard) })
	return v
}

func isOlder(a, b *edgereelv1.JackpotAccount) bool {
	return jackpot.AmountFrom(a.GetTotal()).Less(jackpot.AmountFrom(b.GetTotal())) || a.GetPaidMinor() < b.GetPaidMinor()
}

func (v *potView) sums(id wallet.PotID) (all potSums) {
	for _, sums := range v.counters[id] {
		all = all.plus(sums)
	}
	return all
}

func (v *potView) reading(id wallet.PotID, shard uint32) wallet.PotAmount {
	return jackpot.AmountFrom(v.accounts[id].GetReadings()[shard])
}

// compareRegistry checks the registry's accounts against the shards' counters. No read covers both
// at one instant, so it asks again until each pot has agreed once. A lasting difference is a
// violation only if every node responds, because the newest replicas are then among them.
func (p *potAudit) compareRegistry(ctx context.Context, cfg *Config, replicas []*replica, everyNode bool) error {
	first, offline := viewPots(replicas), cfg.Copies != nil
	older, before, now, open := first, first, first, sortedPots(first.accounts)
	compare := func(id wallet.PotID) []check.Problem {
		found := now.compareReadings(first, id, offline)
		if now.restoring {
			return found
		}
		return slices.Concat(found, p.declined[id].check(id, now.accounts[id].GetPaidMinor()), p.compareKnown(first, now, id, offline))
	}
	for began := time.Now(); ; {
		recent := sync.OnceValue(func() map[wallet.PotID][]prize { return now.prizesSince(ctx, older, p.owners) })
		open = slices.DeleteFunc(open, func(id wallet.PotID) bool {
			// The first view can be hours old, so the journals are never read from there.
			return len(compare(id)) == 0 && (now.awarded(id, now.sums(id)) || older != first && before.awardsWerePaid(id, older, recent()))
		})
		if len(open) == 0 || offline || time.Since(began)+potPause > potPatience*cfg.CatchUp {
			break
		}
		if !wait.For(ctx, potPause) {
			return ctx.Err()
		}
		again := askAgain(ctx, replicas)
		if everyNode = everyNode && len(again) == len(replicas); len(again) > 0 {
			older, before, now = before, now, viewPots(again)
		}
		if first.restoring {
			first, older, before = now, now, now
		}
	}
	for _, id := range open {
		for _, problem := range append(compare(id), now.comparePrizes(before, id)...) {
			if !everyNode {
				problem.Check = check.Untold
			}
			p.problems = append(p.problems, problem)
		}
	}
	p.Pots = len(now.accounts)
	p.note(len(now.absent) > 0, "not checked: the registry's sums, because no replica of shards %v responded", now.absent)
	p.note(offline, "not checked: that the registry went on to read the last contributions in these copies")
	for _, id := range sortedPots(now.accounts) {
		p.checkAccount(id, now.accounts[id], now.restored)
	}
	return nil
}

// askAgain returns the present state of the nodes that still respond.
func askAgain(ctx context.Context, replicas []*replica) []*replica {
	ctx, cancel := context.WithTimeout(ctx, meetTime)
	defer cancel()
	again := make([]*replica, len(replicas))
	var asking sync.WaitGroup
	for i, r := range replicas {
		asking.Go(func() { again[i], _ = meet(ctx, r.node) })
	}
	asking.Wait()
	return slices.DeleteFunc(again, func(r *replica) bool { return r == nil })
}

// compareReadings requires the readings and the counters to have reached each other's first values,
// which makes them equal in an idle cluster.
func (v *potView) compareReadings(first *potView, id wallet.PotID, offline bool) (found []check.Problem) {
	if v.restoring {
		return []check.Problem{potProblem(check.Untold, id, 0, 0, "the registry has not read every shard since the restore; run edgereel doctor")}
	}
	for _, shard := range slices.Sorted(maps.Keys(first.counters[id])) {
		if read, counted := v.reading(id, shard), first.counters[id][shard].contributed; read.Less(counted) && !offline {
			found = append(found, potProblem(check.Untold, id, shard, 0,
				"shard %d has contributions of %s, but the registry has read only %s; run edgereel doctor", shard, exactText(counted), exactText(read)))
		}
	}
	for _, shard := range slices.Sorted(maps.Keys(first.accounts[id].GetReadings())) {
		if read, counted := first.reading(id, shard), v.counters[id][shard].contributed; counted.Less(read) && !slices.Contains(v.absent, shard) {
			found = append(found, potProblem(jackpotCheck, id, shard, 0,
				"the registry has read contributions of %s, but shard %d has only %s", exactText(read), shard, exactText(counted)))
		}
	}
	return found
}

func (v *potView) awardedMinor(id wallet.PotID) int64 {
	a := v.accounts[id]
	return a.GetPaidMinor() - a.GetRemovedMinor() - a.GetUnpaidMinor()
}

// awarded reports whether the registry has awarded exactly what was paid, apart from absent shards.
func (v *potView) awarded(id wallet.PotID, paid potSums) bool {
	missingMinor := v.awardedMinor(id) - paid.paidMinor
	return paid.paidToMinor <= v.accounts[id].GetPaidMinor() && (missingMinor == 0 || missingMinor > 0 && len(v.absent) > 0)
}

func (v *potView) comparePrizes(before *potView, id wallet.PotID) []check.Problem {
	if v.restoring || v.awarded(id, v.sums(id)) {
		return nil
	}
	sums, kind := v.sums(id), jackpotCheck
	if sums.waiting > 0 || sums.paidMinor != before.sums(id).paidMinor || v.awardedMinor(id) != before.awardedMinor(id) {
		kind = check.Untold // a prize may be on its way
	}
	return []check.Problem{potProblem(kind, id, 0, 0,
		"the registry has awarded %d in ranges up to %d, but the shards count %v", v.awardedMinor(id), v.accounts[id].GetPaidMinor(), sums)}
}

// checkAccount checks the equations that hold within the registry at all times. a may be nil.
func (p *potAudit) checkAccount(id wallet.PotID, a *edgereelv1.JackpotAccount, restored bool) {
	total, undone := jackpot.AmountFrom(a.GetTotal()), jackpot.AmountFrom(a.GetRestored())
	var read, changed wallet.PotAmount
	var takenMinor int64
	for _, reading := range a.GetReadings() {
		read = read.Plus(jackpot.AmountFrom(reading))
	}
	for _, c := range a.GetChanges() {
		changed, takenMinor = changed.Plus(jackpot.AmountFrom(c.GetTotal())), takenMinor+c.GetPaidMinor()
	}
	switch {
	case total != read.Plus(changed):
		p.fault(id, 0, 0, "its total is %s, but contributions, adjustments and restores add up to %s", exactText(total), exactText(read.Plus(changed)))
	case changed != undone.Plus(wallet.PotAmount{Minor: a.GetAddedMinor()}) || takenMinor != a.GetRemovedMinor()+a.GetUnpaidMinor():
		p.fault(id, 0, 0, "its sums differ from its list of adjustments and restores")
	case a.GetFundMinor() < 0 || a.GetFundMinor() != total.Minor-a.GetPaidMinor():
		p.fault(id, 0, 0, "it holds %d after paying %d of %d", a.GetFundMinor(), a.GetPaidMinor(), total.Minor)
	case a.GetUnpaidMinor() < 0 || !restored && (a.GetUnpaidMinor() != 0 || undone != wallet.PotAmount{}):
		p.fault(id, 0, 0, "no restore explains undone contributions of %s and unpaid prizes of %d", exactText(undone), a.GetUnpaidMinor())
	}
	p.note(a.GetUnreconciledMinor() > 0, "after a restore, %d minor units that left %s are in no wallet", a.GetUnreconciledMinor(), id)
	earlierMinor := a.GetUnpaidMinor() - a.GetUnreconciledMinor()
	p.note(earlierMinor > 0, "past restores undid prizes of %d minor units from %s; adjustments have added %d to that pot", earlierMinor, id, a.GetAddedMinor())
}
