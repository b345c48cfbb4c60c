package gate

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	domainShown = "edgereel/gate-shown/1"
	// shownPerSample is the number of further steps to play for each step of the corpus.
	shownPerSample = 10
	// shownFuel ends those steps early if they are expensive.
	shownFuel = 2_000_000_000
	// shownStakeFactor gives a second stake, at which a constant in a presentation is wrong.
	shownStakeFactor = 7
)

// brokenVersion1 recognizes the documented format in text that is not JSON.
var brokenVersion1 = regexp.MustCompile(`^\s*\{\s*"v"\s*:\s*1\s*,\s*"grid"`)

// shownFields are the top-level fields of a presentation. A struct would also match "Win",
// which a browser does not.
type shownFields map[string]json.RawMessage

func (f shownFields) win() (int64, error) { return f.amount("win") }

func (f shownFields) amount(name string) (int64, error) {
	return strconv.ParseInt(string(bytes.Trim(f[name], `"`)), 10, 64)
}

// listed returns the sum of the list of wins and the scatter win, the length of the list, and the
// number of its entries that have no whole amount.
func (f shownFields) listed() (sum *big.Int, length, unreadable int) {
	sum = new(big.Int)
	if scatter, err := f.amount("scatter_win"); err == nil && scatter > 0 {
		sum.SetInt64(scatter)
	}
	list := f["wins"]
	if list == nil || string(list) == "null" {
		list = f["lines"]
	}
	var entries []json.RawMessage
	if json.Unmarshal(list, &entries) != nil { // "lines" may also be their number
		return sum, 0, 0
	}
	for _, raw := range entries {
		var entry shownFields
		_ = json.Unmarshal(raw, &entry) // what is not an object has no win
		if win, err := entry.win(); err == nil && win >= 0 {
			sum.Add(sum, big.NewInt(win))
		} else {
			unreadable++
		}
	}
	return sum, len(entries), unreadable
}

// isVersion1 reports whether a step uses the format of games/README.md. "v" alone is not
// enough, because a studio's own format may have a version too.
func isVersion1(s *sample) bool {
	var f shownFields
	if json.Unmarshal(s.out.Presentation, &f) != nil {
		return brokenVersion1.Match(s.out.Presentation)
	}
	_, err := f.win()
	return string(f["v"]) == "1" && (f["grid"] != nil || err == nil && f["win"][0] == '"')
}

// shownWins collects the comparisons of shown and paid wins. It keeps the first fault of each kind.
type shownWins struct {
	unitStake         int64
	compared          int
	wrong, unreadable shownFault
}

type shownFault struct{ mode, detail string }

func (f *shownFault) set(s *sample, format string, args ...any) {
	if f.detail == "" {
		*f = shownFault{s.step.Mode, fmt.Sprintf(format, args...) + " (" + s.where() + ")"}
	}
}

func (w *shownWins) compare(s *sample) {
	var f shownFields
	if err := json.Unmarshal(s.out.Presentation, &f); err != nil && len(s.out.Presentation) > 0 {
		w.unreadable.set(s, "a presentation is not a valid JSON object, so a page cannot draw it: %v, in %#.120q", err, s.out.Presentation)
	}
	if string(f["v"]) != "1" {
		return
	}
	paid := s.out.WinMinor
	if w.unitStake != 0 { // a presentation is in the module's units, and the stake is a multiple of them
		paid /= s.step.StakeMinor / w.unitStake
	}
	switch win, err := f.win(); {
	case f["win"] == nil:
	case err != nil:
		w.unreadable.set(s, "a step pays %d and shows the win %#.40q, which is not a whole amount", paid, []byte(f["win"]))
	case win != paid:
		w.wrong.set(s, `a step shows a win of %d but pays %d: "win" must be what that step pays`, win, paid)
	default:
		w.compared++
	}
	most, held := big.NewInt(paid), ""
	if atRisk, err := f.amount("at_risk"); err == nil && atRisk > 0 && !s.out.Closed { // a closed round holds nothing
		most.Add(most, big.NewInt(atRisk))
		held = fmt.Sprintf(" and holds %d", atRisk)
	}
	switch sum, length, unreadable := f.listed(); {
	case sum.Cmp(most) > 0 && string(f["limit_reached"]) != "true":
		w.wrong.set(s, `a step lists wins of %d in total but pays %d%s: they must not exceed what that step pays plus the "at_risk" of an open round, unless "limit_reached" is true`, sum, paid, held)
	case unreadable > 0:
		w.unreadable.set(s, `an entry in a step's list of wins has no whole amount as its "win", so their sum was not checked`)
	case length > 0 && sum.Cmp(big.NewInt(paid)) < 0: // the rest may be shown in a field of the studio's own
		w.unreadable.set(s, "a step pays %d but lists wins of only %d in total: add the rest to the list", paid, sum)
	}
}

// presentations checks that a module which uses the documented format shows what it pays.
func (c *checker) presentations(ctx context.Context) error {
	if c.m == nil || !slices.ContainsFunc(c.corpus, isVersion1) {
		return nil
	}
	w := shownWins{unitStake: c.m.Manifest().UnitStake}
	for _, s := range c.corpus {
		w.compare(s)
		if w.unitStake != 0 || len(s.step.State) > 0 || s.out.WinMinor == 0 {
			continue
		}
		raised := *s
		raised.step.StakeMinor *= shownStakeFactor
		var err error
		if raised.out, err = c.m.Play(ctx, raised.again()); err == nil { // the check of stakes reports a failure
			w.compare(&raised)
		}
	}
	for i := range c.m.Manifest().Modes {
		if err := c.compareMoreRounds(ctx, &w, i); err != nil {
			return err
		}
	}
	if w.wrong.detail != "" {
		c.add(StageDeterminism, "shown-win", w.wrong.mode, Fail, nil, "%s", w.wrong.detail)
	} else if w.compared > 0 {
		c.add(StageDeterminism, "shown-win", "", Pass, nil, "%d steps show the win that they pay", w.compared)
	}
	if w.unreadable.detail != "" {
		c.add(StageDeterminism, "presentation", w.unreadable.mode, Warn, nil, "%s", w.unreadable.detail)
	}
	return nil
}

// compareMoreRounds plays a mode with random choices, to reach wins that the corpus lacks.
func (c *checker) compareMoreRounds(ctx context.Context, w *shownWins, index int) error {
	if c.failedToPlay() {
		return nil // the same fault would be reported again
	}
	modes, seed := c.m.Manifest().Modes, streamSeed(c.cfg.Seed, domainShown)
	stream := gamelogic.NewStream(seed, c.digest, uint64(index))
	random := rand.New(rand.NewChaCha8(seed)) //nolint:gosec // it picks test inputs and never affects a payout
	steps, fuel := shownPerSample*c.effort().corpus/len(modes), shownFuel/int64(len(modes))
	for steps > 0 && fuel > 0 && w.wrong.detail == "" {
		round, err := c.oneRound(ctx, stream, modes[index], random, min(steps, c.effort().corpus))
		if err != nil || len(round) == 0 {
			return err
		}
		for _, s := range round {
			w.compare(s)
			steps, fuel = steps-1, fuel-s.out.Fuel
		}
	}
	return nil
}
