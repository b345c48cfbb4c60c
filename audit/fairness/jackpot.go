package fairness

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"math/bits"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// CheckAward checks a payment against the terms and the roll of its claim, if it has no reading. A
// declined claim does not record the pot, so it is wrong only if even the seed alone would have dropped.
func CheckAward(t wallet.JackpotTier, roll uint64, o *wallet.PayJackpot) error {
	dropsAt := func(potMinor int64) bool {
		point, _ := bits.Mul64(roll, uint64(t.CapMinor-potMinor))
		return t.CapMinor == 0 || point < uint64(t.CapStepMinor())
	}
	return checkPayment(t, o, dropsAt(t.SeedMinor), dropsAt(o.PrizeMinor()))
}

// CheckCappedAward checks a payment under cap rule 2 or 3, which its result says was decided by potMinor.
func CheckCappedAward(t wallet.JackpotTier, c wallet.CappedClaim, o *wallet.PayJackpot, potMinor int64) error {
	if potMinor < t.SeedMinor || potMinor > c.PotMinor {
		return fmt.Errorf("the jackpot claim was made at a pot of %d, and cannot be decided by one of %d", c.PotMinor, potMinor)
	}
	if o.Number != 0 && o.Number != o.Reading.Wins+1 {
		return fmt.Errorf("jackpot win %d follows a reading of %d wins", o.Number, o.Reading.Wins)
	}
	return checkPayment(t, o, potMinor >= c.DropsAtMinor, potMinor >= c.DropsAtMinor)
}

func checkPayment(t wallet.JackpotTier, o *wallet.PayJackpot, mustWin, mayWin bool) error {
	switch {
	case o.Number == 0 && o.SeedMinor == 0 && o.FromMinor == 0 && o.ToMinor == 0:
		return require(!mustWin, "the jackpot claim had to win, but got nothing")
	case o.SeedMinor != t.SeedMinor:
		return fmt.Errorf("the jackpot prize has a seed of %d, but its terms have %d", o.SeedMinor, t.SeedMinor)
	case o.Number == 0 || o.FromMinor < 0 || o.ToMinor < o.FromMinor || o.ToMinor-o.FromMinor > cmp.Or(t.CapMinor, wallet.MaxPrizeMinor)-t.SeedMinor:
		return fmt.Errorf("jackpot win %d cannot range from %d to %d", o.Number, o.FromMinor, o.ToMinor)
	}
	return require(mayWin, "the claim's roll does not drop the jackpot at this amount")
}

// redraw repeats a round's jackpot draw, which needs no module.
func redraw(r *record.Round) (result, detail string) {
	j := r.Jackpot
	seed, err := hex.DecodeString(r.Seed)
	if err != nil || len(seed) != len(wallet.Hash{}) || len(r.Steps) == 0 {
		return Unchecked, "the jackpot draw cannot be repeated without the seed"
	}
	pool := wallet.JackpotPool{ID: j.Pool, CapRule: j.CapRule}
	for _, t := range j.Tiers {
		pool.Tiers = append(pool.Tiers, wallet.JackpotTier(t))
	}
	roll, err := strconv.ParseUint(j.Roll, 10, 64)
	draw := wallet.JackpotDraw{Terms: pool.Terms(), Tier: j.Hit, Roll: roll, Capped: wallet.CappedDraw{Tier: j.CappedTier, DropsAtMinor: j.DropsAtMinor}}
	if j.CappedTier != 0 && j.Hit == j.CappedTier {
		draw.Tier = 0
	}
	if err == nil {
		err = jackpot.Verify(draw, [32]byte(seed), r.ClientSeed, r.Steps[0].Nonce, j.CostMinor)
	}
	switch {
	case err != nil:
		return Failed, err.Error()
	case j.MaxCostMinor != 0 && j.MaxCostMinor != pool.MaxCostMinor():
		return Failed, fmt.Sprintf("the jackpot's terms count a cost of up to %d, but the record says %d", pool.MaxCostMinor(), j.MaxCostMinor)
	case j.Hit == 0 && j.PrizeMinor != 0:
		return Failed, "the round has a jackpot prize without a hit"
	case j.CappedTier != 0 && (j.PotMinor >= j.DropsAtMinor) != (j.Pending || j.PrizeMinor != 0):
		return Failed, fmt.Sprintf("the seeds win from a pot of %d, which does not fit a pot of %d and a prize of %d", j.DropsAtMinor, j.PotMinor, j.PrizeMinor)
	case j.CappedTier != 0 && j.PotMinor < j.DropsAtMinor:
		return Passed, fmt.Sprintf("the seeds win tier %q only from a pot of %d, and the ledger counted %d; compare that and the terms with what the game showed",
			j.Tiers[j.CappedTier-1].Name, j.DropsAtMinor, j.PotMinor)
	case j.Hit == 0:
		return Passed, "the seeds hit no tier under the recorded terms; compare those with the game's rules"
	case j.Pending:
		return Unchecked, "the hit follows from the seeds, but has not been paid yet"
	}
	return Assumed, "the hit follows from the seeds, but the pot's amount depends on other players' rounds, which ledger verify checks"
}

// draw checks the place and the form of a step's draw, and remembers a hit.
func (a *audit) draw(o *wallet.Play, got *wallet.Result) error {
	if o.Jackpot == (wallet.JackpotDraw{}) {
		return nil
	}
	pool, err := o.Jackpot.Terms.Pool()
	switch {
	case err != nil:
		return err
	case got.CostMinor == 0 || !o.Jackpot.Fits(pool):
		return errors.New("the step cannot have this jackpot draw")
	case o.Jackpot.Capped.Tier != 0:
		t := pool.Tiers[o.Jackpot.Capped.Tier-1]
		if a.potMinor = got.PotMinor; a.potMinor < t.SeedMinor || a.potMinor > pool.HighestPotMinor(t, got.CostMinor) {
			return fmt.Errorf("tier %q cannot be decided by a pot of %d", t.Name, a.potMinor)
		}
	}
	if hit := o.Jackpot.Hit(got.PotMinor); hit != 0 {
		a.hit, a.tier = o, pool.Tiers[hit-1]
		a.jackpot = wallet.JackpotResult{Pool: pool.ID, Tier: a.tier.Name, Pending: true}
	}
	return nil
}

// postPrize treats a payment like a further step that wins the prize.
func (a *audit) postPrize(o *wallet.PayJackpot, got, want *wallet.Result) error {
	if !a.jackpot.Pending || o.Claim != (wallet.ClaimID{Epoch: a.previous.Epoch, Seq: a.previous.Seq}) {
		return errors.New("the round has no such jackpot claim waiting")
	}
	a.ended, a.jackpot.Pending, a.jackpot.PrizeMinor = a.hit.Closed, false, o.PrizeMinor()
	want.Round, want.Step, want.Digest, want.RoundOpen, want.NextActions = a.basis.Round, a.first.Step, a.basis.Digest, !a.ended, a.previous.NextActions
	carry, wonBefore := a.prefill(got, want), a.won
	want.Jackpot.ClaimSeq, want.HeldMinor = o.Claim.Seq, -a.debitMinor-a.won.minor
	if a.won.minor += o.PrizeMinor(); o.PrizeMinor() == 0 {
		a.jackpot = wallet.JackpotResult{}
	}
	a.postWin(carry, wonBefore, got, want)
	if a.potMinor == 0 {
		return cmp.Or(require(o.Reading == wallet.PotReading{}, "only cap rules 2 and 3 have a reading"), CheckAward(a.tier, a.hit.Jackpot.Roll, o))
	}
	want.PotMinor = got.PotMinor
	return CheckCappedAward(a.tier, wallet.CappedClaim{DropsAtMinor: a.hit.Jackpot.Capped.DropsAtMinor, PotMinor: a.potMinor}, o, got.PotMinor)
}
