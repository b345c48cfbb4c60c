package feed

import (
	"errors"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/timetext"
	"github.com/edgereel/edgereel/node/seamless/reconcile"
	"github.com/edgereel/edgereel/wallet"
)

// nightlyDifferences runs the guide's job in the five nights from the compared day on.
func (c *casino) nightlyDifferences() (kinds []reconcile.Kind) {
	guide, err := os.ReadFile("../../docs/casino/seamless-wallet.md")
	job := regexp.MustCompile(`operator reconcile last-(\d)-days.csv --from "(.+)" --to (\w+)`).FindStringSubmatch(string(guide))
	if job == nil {
		c.t.Fatalf("the guide has no nightly job: %v", err)
	}
	for night := range int64(5) {
		midnightMS := comparedMS + night*dayMS
		days, daysErr := strconv.ParseInt(job[1], 10, 64)
		from, fromErr := timetext.Time(job[2], time.UnixMilli(midnightMS+hourMS))
		to, toErr := timetext.Time(job[3], time.UnixMilli(midnightMS+hourMS))
		rows := slices.DeleteFunc(slices.Clone(c.books), func(r bookRow) bool { return r.timeMS < midnightMS-days*dayMS || r.timeMS >= midnightMS })
		r, err := c.compareRange(c.export(rows, []spelling{spellings[0][0], spellings[1][0], spellings[3][0]}), reconcile.Format{}, from.UnixMilli(), to.UnixMilli())
		if err := errors.Join(daysErr, fromErr, toErr, err); err != nil {
			c.t.Fatal(err)
		}
		for _, e := range r.Differences {
			kinds = append(kinds, e.Kind)
		}
	}
	return slices.Compact(kinds)
}

func TestReconcile_TheGuidesNightlyJobSpansMidnight(t *testing.T) {
	const midnightMS = comparedMS + dayMS
	for _, test := range []struct {
		steps        string
		acknowledged wallet.ItemKind
		missing      reconcile.Kind
	}{{"send book abandon", wallet.ItemCancel, reconcile.MissingRefund}, {"send book close", wallet.ItemWin, reconcile.MissingWin}} {
		for _, acknowledgedMS := range []int64{midnightMS - 1000, midnightMS + 1000, midnightMS + 3*hourMS} {
			for _, booked := range []bool{false, true} {
				b, want := newLoneBet(t), []reconcile.Kind{test.missing}
				b.row.timeMS = midnightMS - 5000
				b.ledger.setClock(b.row.timeMS)
				for step := range strings.FieldsSeq(test.steps) {
					b.do(step)
				}
				if booked {
					b.book(test.acknowledged, either(test.acknowledged == wallet.ItemWin, b.winMinor, b.row.amountMinor), false)
					want = nil
				}
				b.ledger.setClock(acknowledgedMS)
				b.deliver(test.acknowledged, wallet.Acknowledged)
				b.ledger.setClock(comparedMS + 6*dayMS)
				if got := b.nightlyDifferences(); !slices.Equal(got, want) {
					t.Errorf("%s, acknowledged %d ms after midnight: got %v, want %v", test.steps, acknowledgedMS-midnightMS, got, want)
				}
			}
		}
	}
}
