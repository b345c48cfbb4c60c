package gate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic/paytable"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// CheckPayTable names the comparison of the rules' pay table with the listed wins. The names of the
// checks that say what it left out start with it too.
const CheckPayTable = "pay-table"

const (
	// maxMismatches limits the mismatches that get a check of their own.
	maxMismatches = 4
	// maxListBytes keeps a sentence with a list short, and maxListFigures its figures.
	maxListBytes   = 250
	maxListFigures = 200
)

// ComparePayTable runs only the comparison of the pay table in the sheet's rules. Its checks are the same
// as those of Check, whatever the seed, and so are its errors.
func ComparePayTable(ctx context.Context, cfg Config) (*Report, error) {
	cfg.skipsBooks = true
	return checkWith(ctx, cfg, func(c *checker, ctx context.Context) error {
		if c.game == nil {
			return nil
		}
		c.r.Checks = c.r.Checks[:0]  // those of loading the game
		c.par, _ = ParsePAR(cfg.PAR) // payTable reports a sheet without readable rules
		if err := c.payTable(ctx); err != nil {
			return err
		}
		c.repeatFailures(ctx)
		return nil
	})
}

// payTable compares what the rules promise with the wins that steps list.
func (c *checker) payTable(ctx context.Context) error {
	if c.par == nil || len(c.par.Rules) == 0 {
		c.skip(StagePAR, CheckPayTable, "no rules were given, so no pay table was compared")
		return nil
	}
	var rules struct {
		PayTable []paytable.SymbolPays `json:"pay_table"`
	}
	if err := json.Unmarshal(c.par.Rules, &rules); err != nil {
		c.add(StagePAR, CheckPayTable, "", Unproved, nil, "the pay table cannot be read: %v", err)
		return nil
	}
	switch {
	case len(rules.PayTable) == 0:
		c.skip(StagePAR, CheckPayTable, "the rules have no pay table, and their texts are not compared with the game")
	case c.m == nil:
		c.notCompared("the wins of an imported game's books are not read")
	case c.failedToPlay():
		c.skip(StagePAR, CheckPayTable, "the module fails in normal play, so the pay table was not compared")
	default:
		return c.sampleAndCompare(ctx, rules.PayTable)
	}
	return nil
}

func (c *checker) sampleAndCompare(ctx context.Context, table []paytable.SymbolPays) error {
	s, err := c.sampleWins(ctx)
	if err != nil {
		return err
	}
	switch comparison, err := s.wins.Compare(table); {
	case err != nil:
		c.add(StagePAR, CheckPayTable, "", Unproved, nil, "the pay table cannot be read: %v", err)
	case !s.isVersion1 || comparison.ListedWins == 0:
		c.notCompared(fmt.Sprintf("none of %d steps lists a win in version 1 of the presentation format", s.steps))
	default:
		c.reportPays(comparison, s.steps)
		c.reportGaps(comparison)
	}
	return nil
}

func (c *checker) notCompared(why string) {
	c.add(StagePAR, CheckPayTable, "", Warn, nil, "the pay table was not compared, because %s", why)
}

// reportPays adds the verdict. No check names a mode, because an open point of a mode casts doubt on its RTP.
func (c *checker) reportPays(x *paytable.Comparison, steps int) {
	for _, m := range x.Mismatches[:min(len(x.Mismatches), maxMismatches)] {
		c.reportMismatch(m)
	}
	switch {
	case len(x.Mismatches) > maxMismatches:
		var rest []string
		for _, m := range x.Mismatches[maxMismatches:] {
			rest = append(rest, fmt.Sprintf("%d of %q", m.Count, m.Symbol))
		}
		c.addList(CheckPayTable, Unproved, "the game also pays other prizes than the rules promise for %s", rest)
	case len(x.Mismatches) > 0:
	case x.ConfirmedRows == 0:
		c.notCompared("no listed win could be matched with any of its prizes")
	default:
		figures := []Figure{
			{"prizes", fmt.Sprint(x.Rows)},
			{"prizes_confirmed", fmt.Sprint(x.ConfirmedRows)},
			{"wins", fmt.Sprint(x.ListedWins)},
			{"wins_compared", fmt.Sprint(x.MatchingWins)},
		}
		c.add(StagePAR, CheckPayTable, "", Pass, figures,
			"%d wins in %d steps confirm %d of the pay table's %d prizes; the rules' texts and paylines are not compared",
			x.MatchingWins, steps, x.ConfirmedRows, x.Rows)
	}
}

func (c *checker) reportMismatch(m paytable.Mismatch) {
	round := m.Step.Round()
	text := fmt.Sprintf("the rules promise %s times the stake for %d of %q, but the game pays %s: ",
		m.PromisedX, m.Count, m.Symbol, m.PaidX)
	text += fmt.Sprintf("step %d of a round in mode %q lists %d instead of %s at a stake of %d",
		len(round.Steps), round.Mode, m.Paid, m.Promised, m.Stake)
	if m.Factor != "1" {
		text += fmt.Sprintf(", with a factor of %s for ways and multiplier", m.Factor)
	}
	figures := []Figure{
		{"symbol", m.Symbol},
		{"count", fmt.Sprint(m.Count)},
		{"promised_x", m.PromisedX},
		{"paid_x", m.PaidX},
	}
	c.add(StagePAR, CheckPayTable, "", Unproved, figures, "%v", roundscript.Attach(errors.New(text), round))
}

// reportGaps says what could not be compared.
func (c *checker) reportGaps(x *paytable.Comparison) {
	c.addList(CheckPayTable+"-unseen", Warn,
		"these prizes were not compared, because no sampled step showed them: %s", x.UnseenRows)
	c.addList(CheckPayTable+"-unlisted", Warn,
		"these wins were not compared, because the pay table has no prize for them: %s", x.Unlisted)
	c.addList(CheckPayTable+"-multiplied", Warn,
		"some wins were not compared, because they are multiples of their prize without listed ways or multiplier: %s",
		x.Multiplied)
	if x.Unreadable > 0 {
		c.add(StagePAR, CheckPayTable+"-unreadable", "", Warn, nil,
			"%d of %d wins were not compared, because they lack a symbol, a count or an amount, or are too varied",
			x.Unreadable, x.ListedWins)
	}
	c.addList(CheckPayTable+"-collections", Skip,
		"collections were not compared, because they pay the values of money symbols: %s", x.Collected)
	if x.Capped > 0 {
		c.add(StagePAR, CheckPayTable+"-capped", "", Skip, nil,
			"%d wins were not compared, because the maximum win may have reduced them", x.Capped)
	}
}

// addList adds a check unless the list is empty. Its sentence has the first items, and its figures have more.
func (c *checker) addList(name string, v Verdict, format string, items []string) {
	if len(items) == 0 {
		return
	}
	var figures []Figure
	for _, item := range items[:min(len(items), maxListFigures)] {
		figures = append(figures, Figure{"item", item})
	}
	list := items[0]
	for i, item := range items[1:] {
		if len(list)+len(item) > maxListBytes {
			list += fmt.Sprintf(" and %d more", len(items)-1-i)
			break
		}
		list += ", " + item
	}
	c.add(StagePAR, name, "", v, figures, format, list)
}

// IsOfPayTable reports whether the check is part of the comparison of the pay table.
func (r Result) IsOfPayTable() bool { return strings.HasPrefix(r.Name, CheckPayTable) }

// ContradictsRules reports whether the game pays something else than its rules promise.
func (r *Report) ContradictsRules() bool { return slices.ContainsFunc(r.Open(), Result.IsOfPayTable) }
