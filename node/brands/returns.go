package brands

import (
	"context"
	"fmt"
	"math/big"
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
	"github.com/edgereel/edgereel/web/gamerules"
)

// Returns gives the RTP of the best play in each mode of a release. Its methods keep that RTP and
// a jackpot's share within 100% together.
//
// A pool is checked against every release that can take its rounds without another approval, so
// a rollback never has to be refused. A release is checked when it is approved, and again when it
// goes into play, which catches a pool that was stored during its approval.
type Returns func(context.Context, *registry.Release) (map[string]*big.Rat, error)

// modeReturn is the RTP of the best play in a mode. In the zero value, no mode is offered.
type modeReturn struct {
	release *registry.Release
	mode    string
	rtp     *big.Rat
}

func (m modeReturn) exceedsStake(share *big.Rat) bool {
	return new(big.Rat).Add(m.rtp, share).Cmp(big.NewRat(1, 1)) > 0
}

func (m modeReturn) describe(o *wallet.Operator, pool *wallet.JackpotPool) string {
	share := jackpot.Share(pool)
	return fmt.Sprintf("jackpot %s of %s adds %s, so the best play in mode %s of %s@%s returns up to %s", pool.ID, o.Operator,
		gamerules.Percent(share), m.mode, m.release.Game, m.release.Version, gamerules.Percent(new(big.Rat).Add(m.rtp, share)))
}

// highest returns the best mode that a pool's players can get in any of the releases.
func (returns Returns) highest(ctx context.Context, o *wallet.Operator, pool *wallet.JackpotPool, releases ...*registry.Release) (best modeReturn, _ error) {
	for _, r := range releases {
		offer, offered := o.Offer(r.Game, pool.Currency)
		if pin := o.PinnedVersion(r.Game); !offered || pool.Paused || !slices.Contains(pool.Games, r.Game) || pin != "" && pin != r.Version {
			continue
		}
		byMode, err := returns(ctx, r)
		if err != nil {
			return best, api.Refuse("blob_unavailable", "jackpot %s cannot be checked, because the PAR sheet or report of %s@%s cannot be read", pool.ID, r.Game, r.Version)
		}
		for _, m := range r.Modes {
			if rtp := byMode[m.Name]; offer.AllowsMode(m.Name, uint32(m.CostX100)) && (best.rtp == nil || rtp.Cmp(best.rtp) > 0) {
				best = modeReturn{r, m.Name, rtp}
			}
		}
	}
	return best, nil
}

func (returns Returns) checkPool(ctx context.Context, state *registry.State, o *wallet.Operator, pool *wallet.JackpotPool) (modeReturn, error) {
	var playable []*registry.Release
	for _, game := range slices.Sorted(slices.Values(pool.Games)) {
		playable = append(playable, state.Releases(game)...)
	}
	playable = slices.DeleteFunc(playable, func(r *registry.Release) bool { return !r.InPlay() && !r.Replaced && r.Phase != registry.Approved })
	best, err := returns.highest(ctx, o, pool, playable...)
	if err != nil || best.rtp == nil || !best.exceedsStake(jackpot.Share(pool)) {
		return best, err
	}
	hint := "Lower the pool's rates or seeds, or leave out that game or mode."
	if !best.release.InPlay() {
		hint += " That release counts because a pin, promotion or rollback can put it into play; you can pin another one."
	}
	return best, api.RefuseWithHint("invalid", hint, "%s; the limit is 100%%", best.describe(o, pool))
}

// CheckRelease describes a release's RTP in each pool that it would join. It also returns an API
// error if the release must not go into play.
func (returns Returns) CheckRelease(ctx context.Context, state *registry.State, r *registry.Release) (lines []string, refusal error) {
	for _, o := range state.Operators() {
		for _, pool := range o.Jackpots() {
			best, err := returns.highest(ctx, o, &pool, r)
			if err != nil {
				return lines, err
			}
			if best.rtp == nil {
				continue
			}
			if lines = append(lines, best.describe(o, &pool)); best.exceedsStake(jackpot.Share(&pool)) {
				refusal = api.RefuseWithHint("invalid", "First change that operator's catalogue: pin the current release, leave out the mode, or take the game out of the pool.",
					"%s; the limit is 100%%", best.describe(o, &pool))
			}
		}
	}
	return lines, refusal
}
