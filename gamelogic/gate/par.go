package gate

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/gamelogic/internal/strictjson"
	"github.com/edgereel/edgereel/internal/textfile"
)

// PARVersion is the version of the sheet's format.
const PARVersion = 1

// PAR is a parsed PAR sheet: the declared figures of every mode, and the studio's
// design data. Decimals are strings so that no JSON parser rounds them. Unknown keys
// are rejected, because they would be claims that nothing checks.
type PAR struct {
	Version            int       `json:"par"` // format of this document, 1
	ID                 string    `json:"id"`
	Release            string    `json:"version"`
	Name               string    `json:"name"`
	Family             string    `json:"family,omitempty"`
	Variant            string    `json:"variant,omitempty"`
	Method             string    `json:"method"` // one sentence on how the figures were calculated
	StakeMultipleMinor int64     `json:"stake_multiple_minor"`
	BaseCombinations   uint64    `json:"base_combinations,omitempty"`
	FreeCombinations   uint64    `json:"free_combinations,omitempty"`
	Combinations       uint64    `json:"combinations,omitempty"`
	Strategy           string    `json:"strategy,omitempty"` // the player strategy that the figures assume
	Modes              []PARMode `json:"modes"`
	// Design is the studio's own data. The gate does not inspect it.
	Design json.RawMessage `json:"design,omitempty"`
	// Rules holds the rules, pay table and labels for players. A push validates them, and the
	// gate compares the pay table with the wins that steps list.
	Rules json.RawMessage `json:"rules,omitempty"`
}

// PARMode holds the figures of one mode. A round's win is the total of all its steps,
// and probabilities are per round. Fields are optional unless marked as required.
type PARMode struct {
	ID           uint32     `json:"id"`                     // required
	Name         string     `json:"name"`                   // required
	CostX100     int64      `json:"cost_x100"`              // required
	RTP          string     `json:"rtp"`                    // required; win per unit of cost
	RTPFraction  string     `json:"rtp_fraction,omitempty"` // exact, "n/d"
	RTPOptimal   string     `json:"rtp_optimal,omitempty"`  // RTP with optimal play
	RTPWorst     string     `json:"rtp_worst,omitempty"`
	HitFrequency string     `json:"hit_frequency"`            // required
	SD           string     `json:"sd,omitempty"`             // standard deviation of a round's win, per unit of cost
	MaxWinX      int64      `json:"max_win_x"`                // required; declared limit, whole stakes
	TopWinX      string     `json:"top_win_x,omitempty"`      // largest possible win, in stakes
	TopWinOneIn  string     `json:"top_win_one_in,omitempty"` // average rounds per top win
	FeatureOneIn string     `json:"feature_one_in,omitempty"` // average rounds per feature
	FeatureX     string     `json:"feature_x,omitempty"`      // average win of the feature, stakes
	FeatureSpins string     `json:"feature_spins,omitempty"`
	HitFraction  string     `json:"hit_fraction,omitempty"` // exact, "n/d"
	Wins         []PARRange `json:"wins,omitempty"`
	// DistributionTotal is the sum of the weights in Distribution.
	DistributionTotal string     `json:"distribution_total,omitempty"`
	Distribution      []PARPrize `json:"distribution,omitempty"`
	// SampledRounds is the number of simulated rounds that the figures come from, or 0 if
	// they were calculated. It does not excuse errors in a mode that can be enumerated.
	SampledRounds uint64 `json:"sampled_rounds,omitempty"`
}

// PARPrize is one entry of a distribution of wins, which are multiples of the stake.
// It describes either a single win or a range of wins with their average. Its
// likelihood is given either as a probability or as a weight out of DistributionTotal.
type PARPrize struct {
	WinX        string `json:"win_x"`
	FromX       string `json:"from_x,omitempty"` // exclusive
	ToX         string `json:"to_x,omitempty"`   // inclusive
	Weight      string `json:"weight,omitempty"`
	Probability string `json:"probability,omitempty"`
}

// PARRange gives the probability that a round's win, in stakes, is above From and at
// most To. A From of "-" means no lower bound, so "-" to "0" covers the losing rounds.
type PARRange struct {
	From        string `json:"from_x"`
	To          string `json:"to_x"`
	Probability string `json:"probability"`
	RTPShare    string `json:"rtp_share"`
}

// ParsePAR parses a PAR sheet strictly. Errors include the location of the problem.
func ParsePAR(b []byte) (*PAR, error) {
	// Stored releases may have sheets with damaged characters, so only the commands refuse those.
	b, err := io.ReadAll(textfile.NewReader(bytes.NewReader(b)))
	if err != nil {
		return nil, fmt.Errorf("invalid text encoding: %w", err)
	}
	if err := strictjson.Check(b, reflect.TypeFor[PAR]()); err != nil {
		return nil, err
	}
	p := &PAR{}
	if err := json.Unmarshal(b, p); err != nil {
		return nil, strictjson.Kind(err)
	}
	if p.Version != PARVersion {
		return nil, fmt.Errorf("key %q: format %d, but the supported format is %d", "par", p.Version, PARVersion)
	}
	if len(p.Modes) == 0 {
		return nil, errors.New(`key "modes": at least one mode is required`)
	}
	return p, p.numbers()
}

// numbers validates the numeric strings in the sheet, and rejects duplicate modes.
func (p *PAR) numbers() error {
	for i, m := range p.Modes {
		if first := slices.IndexFunc(p.Modes, func(x PARMode) bool { return x.Name == m.Name }); first < i {
			return fmt.Errorf("modes[%d].name: %q is already used by modes[%d]", i, m.Name, first)
		}
		for _, d := range []struct{ key, value string }{
			{"rtp", m.RTP},
			{"rtp_optimal", m.RTPOptimal},
			{"rtp_worst", m.RTPWorst},
			{"rtp_fraction", m.RTPFraction},
			{"hit_frequency", m.HitFrequency},
			{"hit_fraction", m.HitFraction},
			{"sd", m.SD},
			{"top_win_x", m.TopWinX},
			{"top_win_one_in", m.TopWinOneIn},
			{"feature_one_in", m.FeatureOneIn},
			{"feature_x", m.FeatureX},
			{"feature_spins", m.FeatureSpins},
			{"distribution_total", m.DistributionTotal},
		} {
			if _, ok := decimal(d.value); d.value != "" && !ok {
				return fmt.Errorf("modes[%d].%s: %q is not a number", i, d.key, d.value)
			}
		}
		for _, d := range []struct{ key, value string }{{"rtp", m.RTP}, {"hit_frequency", m.HitFrequency}} {
			if v, ok := decimal(d.value); ok && v.Cmp(big.NewRat(1, 1)) > 0 {
				return fmt.Errorf("modes[%d].%s: %q is above 1: write a proportion, like 0.9581 for 95.81 %%", i, d.key, d.value)
			}
		}
		if m.SampledRounds > 0 && m.SampledRounds < MinSampledRounds {
			return fmt.Errorf("modes[%d].sampled_rounds: %d is too few: simulate at least %d rounds", i, m.SampledRounds, MinSampledRounds)
		}
		for k, x := range m.Wins {
			_, from := decimal(x.From)
			_, to := decimal(x.To)
			_, share := decimal(x.Probability)
			if !from && x.From != "-" || !to || !share {
				return fmt.Errorf("modes[%d].wins[%d]: from %q to %q with %q must all be numbers", i, k, x.From, x.To, x.Probability)
			}
			if _, ok := decimal(x.RTPShare); x.RTPShare != "" && !ok {
				return fmt.Errorf("modes[%d].wins[%d].rtp_share: %q is not a number", i, k, x.RTPShare)
			}
		}
		for k, x := range m.Distribution {
			if _, err := x.cell(m.DistributionTotal); err != nil {
				return fmt.Errorf("modes[%d].distribution[%d]: %w", i, k, err)
			}
		}
	}
	return nil
}

// cell is one entry of a distribution: a single win or a range of wins, with its
// probability. Wins are multiples of the stake.
type cell struct {
	from, to    *big.Rat // the range (from, to]; a nil from means no lower bound
	win         *big.Rat // the single win, or the average of the range
	probability *big.Rat
	half        *big.Rat // half a unit in the last written digit of probability
	single      bool
}

// tolerance returns the absolute error allowed in the cell's probability:
//
//	min(1e-9, max(x.probability/100, x.half))
//
// The cap of 1e-9 is tight enough to check the odds of a one-in-millions prize.
func (x *cell) tolerance() *big.Rat {
	most := new(big.Rat).Mul(x.probability, big.NewRat(1, 100))
	if x.half != nil && x.half.Cmp(most) > 0 {
		most = x.half
	}
	if finest := big.NewRat(1, 1_000_000_000); most.Cmp(finest) > 0 {
		return finest
	}
	return most
}

func (x PARPrize) cell(total string) (cell, error) {
	c := cell{single: x.FromX == "" && x.ToX == ""}
	var ok bool
	if c.win, ok = decimal(x.WinX); !ok {
		return c, fmt.Errorf("win_x %q is not a number", x.WinX)
	}
	c.to = c.win
	if !c.single {
		from, okFrom := decimal(x.FromX)
		to, okTo := decimal(x.ToX)
		if !okFrom || !okTo || from.Cmp(to) >= 0 {
			return c, fmt.Errorf("from_x %q and to_x %q are not a valid range", x.FromX, x.ToX)
		}
		c.from, c.to = from, to
	}
	switch {
	case x.Weight != "" && x.Probability != "":
		return c, errors.New("it has both a weight and a probability: keep only one")
	case x.Weight != "":
		weight, ok := decimal(x.Weight)
		all, okAll := decimal(total)
		if !ok || !okAll || all.Sign() == 0 {
			return c, fmt.Errorf("weight %q of distribution_total %q is not a valid probability", x.Weight, total)
		}
		c.probability, c.half = weight.Quo(weight, all), halfUnit(x.Weight)
		c.half.Quo(c.half, all)
	default:
		if c.probability, ok = scientific(x.Probability); !ok {
			return c, fmt.Errorf("probability %q is not a number", x.Probability)
		}
		c.half = halfUnit(x.Probability)
	}
	if c.probability.Cmp(big.NewRat(1, 1)) > 0 {
		return c, fmt.Errorf("its probability %s is above 1", c.probability.FloatString(6))
	}
	return c, nil
}

// halfUnit returns half a unit in the last digit of a number in decimal or scientific
// notation.
func halfUnit(written string) *big.Rat {
	mantissa, exponent, _ := strings.Cut(strings.ToLower(written), "e")
	_, digits, _ := strings.Cut(mantissa, ".")
	n, _ := strconv.Atoi(exponent) // 0 if there is no exponent
	n = min(max(n, -400), 400)     // avoid computing a huge power for input like "0e999999"
	half, _ := new(big.Rat).SetString(fmt.Sprintf("5e%d", n-len(digits)-1))
	return half
}

// scientific reads a decimal that may have an exponent.
func scientific(s string) (*big.Rat, bool) {
	if v, err := strconv.ParseFloat(s, 64); err != nil || v < 0 || v > 1e18 || v != 0 && v < 1e-200 || len(s) > 100 {
		return nil, false
	}
	return new(big.Rat).SetString(s)
}

// mode finds the figures of a mode by its name.
func (p *PAR) mode(name string) *PARMode {
	for i := range p.Modes {
		if p.Modes[i].Name == name {
			return &p.Modes[i]
		}
	}
	return nil
}
