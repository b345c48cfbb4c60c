package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

// Par holds the flags of `edgereel studio par`.
type Par struct {
	Module    string        `arg:"" help:"The module." placeholder:"M.wasm" type:"existingfile"`
	Out       string        `help:"File to write; without it the sheet goes to standard output." short:"o" placeholder:"FILE" type:"path"`
	MaxLeaves Count         `help:"Skip exact enumeration of modes with more draw sequences than this." default:"1e8"`
	Rounds    Count         `help:"Rounds to simulate in each mode that is too large; default is as many as a check needs." placeholder:"N"`
	Budget    time.Duration `help:"CPU time for the simulation; 0 means no limit." default:"5m"`
	Seed      uint64        `help:"Seed of the simulation." default:"1"`
}

func (*Par) Help() string {
	return `Writes the PAR sheet of a module. It enumerates every sequence of draws in every
mode and records the exact figures, the odds of the maximum win and of the
feature, and the distribution of wins. Review the sheet, and add the game's
design data under "design". If a mode is too large to enumerate, it is
simulated, and the sheet gives the number of rounds as sampled_rounds. See
docs/reference/game-checks.md.

Exit codes: 0 all modes enumerated, 10 the sheet was written but a mode is too
large to enumerate, 2 invalid arguments, 1 any other error.

Examples:
  edgereel studio par game.wasm --out par.json
  edgereel studio par game.wasm --out par.json --budget 1h
  edgereel studio check game.wasm --par par.json`
}

// maxSheetWins is the maximum number of distinct win amounts that a PAR sheet lists.
const maxSheetWins = 2000

// Do enumerates all modes and writes the PAR sheet.
func (c *Par) Do(ctx context.Context, out io.Writer, p *Progress) error {
	if c.Rounds != 0 && c.Rounds < gate.MinSampledRounds {
		return fmt.Errorf("%w: --rounds must be at least %d", ErrFlag, gate.MinSampledRounds)
	}
	m, host, err := loadForDiagnosis(ctx, c.Module)
	if err != nil {
		return err
	}
	if _, err := sheetToUpdate(c.Out, m.Manifest().ID); err != nil { // before the long enumeration
		return errors.Join(err, host.Close())
	}
	sheet, whole, err := c.sheet(ctx, m, p)
	err = repeater{module: c.Module}.explain(ctx, m, err)
	if err := errors.Join(err, host.Close()); err != nil {
		return err
	}
	if err := writeSheet(c.Out, sheet, out, p); err != nil {
		return err
	}
	if c.Out != "" {
		p.say("%s written", c.Out)
	}
	if !whole {
		return ErrNo
	}
	return nil
}

// sheet enumerates the outcomes of every bet mode and builds the PAR sheet. The
// boolean result is false if a mode was too large to enumerate.
func (c *Par) sheet(ctx context.Context, game gamelogic.Game, p *Progress) (sheet *gate.PAR, whole bool, err error) {
	m := game.Manifest()
	sheet = &gate.PAR{
		Version: gate.PARVersion, ID: m.ID, Release: m.Release, Name: m.Name, Family: m.Family, Variant: m.Variant,
		Method: "all sequences of draws of the module together", StakeMultipleMinor: m.StakeMultipleMinor,
	}
	var large []string
	for _, x := range m.Modes {
		figures := gate.PARMode{ID: x.ID, Name: x.Name, CostX100: x.CostX100, RTP: x.RTP, HitFrequency: x.HitFrequency, MaxWinX: x.MaxWinX}
		stakeMinor, err := stake(game, x.Name, 0)
		if err != nil {
			return nil, false, err
		}
		res, err := proof.Exact(ctx, game, proof.ExactConfig{Mode: x.Name, StakeMinor: stakeMinor, MaxLeaves: uint64(c.MaxLeaves), Progress: p.tell})
		p.end()
		switch {
		case errors.Is(err, proof.ErrTooLarge):
			large = append(large, x.Name)
			p.say("mode %s is too large to be counted, so it is simulated", x.Name)
		case err != nil:
			return nil, false, fmt.Errorf("count mode %s: %w", x.Name, err)
		default:
			fill(&figures, &res, stakeMinor)
			if len(res.Wins) == 0 {
				if err := c.sampleTopWin(ctx, game, &figures, res.MaxWinX, stakeMinor, p); err != nil {
					return nil, false, err
				}
			}
			if !res.Solved() {
				p.say("mode %s has too many visible histories to solve: rtp_optimal is between %s and %s, and rtp_worst between %s and %s", x.Name,
					digits(res.Playable.Optimal), digits(res.RTPOptimal), digits(res.RTPWorst), digits(res.Playable.Worst))
			}
			if figures.RTP != x.RTP {
				p.say("mode %s returns %s, its manifest declares %s", x.Name, figures.RTP, x.RTP)
			}
		}
		sheet.Modes = append(sheet.Modes, figures)
	}
	if len(large) == 0 {
		return sheet, true, nil
	}
	return sheet, false, c.measure(ctx, game, sheet, large, p)
}

// sampleTopWin simulates the odds of the top win of an enumerated mode whose distribution could not be
// calculated. perCost is that win, or nil if only the declared maximum limits it.
func (c *Par) sampleTopWin(ctx context.Context, game gamelogic.Game, f *gate.PARMode, perCost *big.Rat, stakeMinor int64, p *Progress) error {
	top, rounds := big.NewRat(f.MaxWinX, 1), cmp.Or(uint64(c.Rounds), gate.DefaultRounds)
	if perCost != nil {
		f.TopWinX = digits(top.Mul(perCost, big.NewRat(f.CostX100, 100)))
	}
	// The seed differs from that of a check, so that the check's rounds are independent.
	res, err := proof.Simulate(ctx, game, proof.SimulateConfig{Mode: f.Name, StakeMinor: stakeMinor, Rounds: rounds, Seed: ^c.Seed, Progress: p.tell})
	p.end()
	switch {
	case err != nil:
		return fmt.Errorf("simulate mode %s: %w", f.Name, err)
	case res.LargestRounds > 0 && top.Cmp(big.NewRat(res.Largest.WinMinor, stakeMinor)) == 0:
		f.TopWinX, f.TopWinOneIn, f.SampledRounds = digits(top), fmt.Sprintf("%.3f", float64(rounds)/float64(res.LargestRounds)), rounds
	default:
		p.say(topWinMissed, f.Name, rounds, digits(top), float64(res.Largest.WinMinor)/float64(stakeMinor))
	}
	return nil
}

const topWinMissed = "mode %s: none of %d rounds paid the maximum of %s stakes, and the largest win was %.2f, so the sheet has no top_win_one_in: " +
	"raise --rounds, or make sure that the game can pay its maximum"

// measure simulates the modes that are too large to enumerate, and records the method of
// every mode in the sheet.
func (c *Par) measure(ctx context.Context, game gamelogic.Game, sheet *gate.PAR, large []string, p *Progress) error {
	cfg := gate.Config{Rounds: uint64(c.Rounds), Seed: c.Seed, Budget: c.Budget}
	if c.Rounds == 0 {
		cfg.MaxRounds = gate.UnlimitedRounds
	}
	p.follow(&cfg)
	measured, err := gate.Measure(ctx, game, large, cfg)
	p.end()
	if err != nil {
		return err
	}
	var methods []string
	for i, declared := range sheet.Modes {
		method := "enumeration of all sequences of draws"
		switch at := slices.Index(large, declared.Name); {
		case at < 0:
		case measured[at].Figures.SampledRounds == 0:
			method = "copied from the manifest, not measured"
			p.say("mode %s was not measured before the budget ran out: raise --budget", declared.Name)
		default:
			m := &measured[at]
			sheet.Modes[i] = m.Figures
			method = fmt.Sprintf("simulation of %d rounds with seed %d, RTP %.6f ± %.6f at 99.9 %% confidence", m.Figures.SampledRounds, c.Seed, m.RTP, m.Half999)
			if m.Figures.RTPOptimal != "" {
				method += ", rtp_worst and rtp_optimal from sampled strategies"
			} else if m.Figures.RTPWorst != "" {
				method += ", rtp_worst from sampled strategies, no rtp_optimal because the budget ran out"
			}
			p.say("mode %s: %s", declared.Name, method)
			if m.Figures.TopWinX == "" {
				p.say(topWinMissed, declared.Name, m.Figures.SampledRounds, strconv.FormatInt(declared.MaxWinX, 10), m.LargestX)
			}
			if m.Figures.RTP != declared.RTP || m.Figures.HitFrequency != declared.HitFrequency {
				p.say("mode %s: change the manifest to rtp %s and hit_frequency %s", declared.Name, m.Figures.RTP, m.Figures.HitFrequency)
			}
			if best, _ := strconv.ParseFloat(m.Figures.RTPOptimal, 64); best > 1 {
				p.say("mode %s: skilled play returns %s, which is more than the player stakes: studio check describes the strategy", declared.Name, m.Figures.RTPOptimal)
			} else if m.Doubt != "" {
				p.say("mode %s may need review: %s", declared.Name, m.Doubt)
			} else if !m.Precise {
				p.say("mode %s: these figures may be too imprecise to pass studio check: raise --budget or --rounds", declared.Name)
			}
		}
		methods = append(methods, declared.Name+": "+method)
	}
	sheet.Method = strings.Join(methods, "; ")
	return nil
}

// fill copies a bet mode's exact statistics into its PAR sheet entry. It keeps the
// declared RTP and hit frequency if they are correct roundings of the exact values.
func fill(f *gate.PARMode, res *proof.ExactResult, stakeMinor int64) {
	f.RTP, f.RTPFraction = declaredOr(f.RTP, res.RTP), res.RTP.RatString()
	f.HitFrequency, f.HitFraction = declaredOr(f.HitFrequency, res.HitFrequency), res.HitFrequency.RatString()
	f.SD = fmt.Sprintf("%.9f", *root(res.Variance))
	if res.RTPOptimal != nil && res.RTPOptimal.Cmp(res.RTPWorst) != 0 {
		f.RTPOptimal, f.RTPWorst = digits(res.RTPOptimal), digits(res.RTPWorst)
		if !res.Solved() && res.RTPOptimal.Cmp(big.NewRat(1, 1)) > 0 {
			f.RTPOptimal = digits(res.Playable.Optimal) // a mere bound must not declare that players beat the house
		}
	}
	if share := res.FeatureFrequency; share != nil && share.Sign() > 0 {
		f.FeatureOneIn = digits(new(big.Rat).Inv(share))
	}
	if len(res.Wins) == 0 {
		return
	}
	top := res.Wins[len(res.Wins)-1]
	f.TopWinX, f.TopWinOneIn = digits(big.NewRat(top.WinMinor, stakeMinor)), new(big.Rat).Inv(top.Probability).FloatString(3)
	if len(res.Wins) > maxSheetWins {
		return
	}
	total := big.NewInt(1)
	for _, w := range res.Wins {
		gcd := new(big.Int).GCD(nil, nil, total, w.Probability.Denom())
		total.Mul(total, new(big.Int).Quo(w.Probability.Denom(), gcd))
	}
	f.DistributionTotal = total.String()
	for _, w := range res.Wins {
		weight := new(big.Rat).Mul(w.Probability, new(big.Rat).SetInt(total))
		f.Distribution = append(f.Distribution, gate.PARPrize{WinX: exactly(big.NewRat(w.WinMinor, stakeMinor)), Weight: weight.RatString()})
	}
}

// declaredOr returns the declared decimal string if it is a correct rounding of the
// exact value. Otherwise it formats the exact value with up to twelve decimal places.
func declaredOr(declared string, exact *big.Rat) string {
	_, behind, _ := strings.Cut(declared, ".")
	if behind != "" && exact.FloatString(len(behind)) == declared {
		return declared
	}
	return digits(exact)
}

// exactly formats r as a decimal, or as a fraction if it needs more than twelve
// decimal places.
func exactly(r *big.Rat) string {
	text := digits(r)
	if again, ok := new(big.Rat).SetString(text); !ok || again.Cmp(r) != 0 {
		return r.RatString()
	}
	return text
}

// digits formats r with up to twelve decimal places and no trailing zeros.
func digits(r *big.Rat) string {
	return strings.TrimSuffix(strings.TrimRight(r.FloatString(12), "0"), ".")
}
