package feed

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/node/seamless/reconcile"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// mistake changes one row of a story, or adds the changed row. The story "" began on an earlier day.
type mistake struct {
	want   reconcile.Kind
	story  string
	of     wallet.ItemKind
	adds   bool
	change func(*bookRow)
}

func flipStatus(r *bookRow)  { r.declined = !r.declined }
func addCent(r *bookRow)     { r.amountMinor++ }
func otherRound(r *bookRow)  { r.Bet[15]++ }
func otherPlayer(r *bookRow) { r.player += "0" }

var mistakes = []mistake{
	{reconcile.UnknownBet, "won", wallet.ItemBet, true, otherRound},
	{reconcile.UnknownRound, "won", wallet.ItemWin, true, otherRound},
	{reconcile.UnknownRound, "cancelled", wallet.ItemCancel, false, func(r *bookRow) { r.Kind = wallet.ItemWin }},
	{reconcile.MissingBet, "lost", wallet.ItemBet, false, flipStatus},
	{reconcile.MissingWin, "won", wallet.ItemWin, false, flipStatus},
	{reconcile.MissingWin, "free", wallet.ItemWin, false, flipStatus},
	{reconcile.MissingWin, "", wallet.ItemWin, false, flipStatus},
	{reconcile.BetDiffers, "free", wallet.ItemBet, false, addCent},
	{reconcile.BetDiffers, "late refund", wallet.ItemBet, false, addCent},
	{reconcile.BetDiffers, "won", wallet.ItemBet, false, func(r *bookRow) { r.currency = "USD" }},
	{reconcile.WinDiffers, "lost", wallet.ItemWin, false, addCent},
	{reconcile.WinDiffers, "", wallet.ItemWin, false, addCent},
	{reconcile.RefundDiffers, "incident", wallet.ItemCancel, false, addCent},
	{reconcile.RefundDiffers, "", wallet.ItemCancel, false, addCent},
	{reconcile.RefundWithoutBet, "cancelled", wallet.ItemCancel, true, otherRound},
	{reconcile.RefundWithoutBet, "cancelled", wallet.ItemBet, false, flipStatus},
	{reconcile.RefundWithoutBet, "refused", wallet.ItemCancel, false, flipStatus},
	{reconcile.MissingRefund, "refused copy", wallet.ItemCancel, false, flipStatus},
	{reconcile.MissingRefund, "refused", wallet.ItemBet, false, flipStatus},
	{reconcile.PlayerDiffers, "won", wallet.ItemWin, false, otherPlayer},
	{reconcile.PlayerDiffers, "cancelled", wallet.ItemCancel, false, otherPlayer},
	{reconcile.CancelledRound, "won", wallet.ItemBet, true, func(r *bookRow) { r.Kind = wallet.ItemCancel }},
	{reconcile.SettledOpenRound, "open", wallet.ItemBet, true, func(r *bookRow) { r.Kind = wallet.ItemWin }},
	{reconcile.Duplicate, "won", wallet.ItemWin, true, func(*bookRow) {}},
}

// plant returns the books with a mistake, and the round that has it.
func (c *casino) plant(m mistake) ([]bookRow, string) {
	rows, order := slices.Clone(c.books), c.random.Perm(len(c.books))
	i := order[slices.IndexFunc(order, func(i int) bool { return rows[i].story == m.story && rows[i].Kind == m.of })]
	if m.adds {
		rows = append(rows, rows[i])
	}
	m.change(&rows[i])
	return rows, rows[i].Bet.String()
}

func TestReconcile_NamesEveryPlantedDifferenceInEverySpelling(t *testing.T) {
	c := newCasino(t, 3)
	for group, alternatives := range spellings {
		for _, s := range tier.Small(alternatives[:1], alternatives) {
			for _, m := range mistakes {
				c.checkMistake(m, c.columnsWith(group, s), s.flag)
			}
		}
	}
}

func (c *casino) checkMistake(m mistake, columns []spelling, flag string) {
	text := c.export(c.books, columns)
	if r, err := c.compare(text, formatFor(columns)); err != nil || !r.OK || len(r.NotCompared) != 0 {
		c.t.Fatalf("the correct file gives %+v, %v:\n%q", r, err, text)
	}
	rows, round := c.plant(m)
	text = c.export(rows, columns)
	r, err := c.compare(text, formatFor(columns))
	if err != nil || r.OK || len(r.Differences) != 1 || r.Differences[0].Kind != m.want || !strings.HasPrefix(r.Differences[0].Transaction, round) || r.Differences[0].Do == "" {
		c.t.Fatalf("a %s in the %q round %s gives %+v, %v:\n%q", m.want, m.story, round, r, err, text)
	}
	if flag == "" {
		return
	}
	r, err = c.compare(text, formatFor(columns, flag))
	if flag == "--date-order" {
		if err != nil || len(r.Differences) != 1 || r.Differences[0].Kind != m.want || !strings.Contains(strings.Join(r.NotCompared, ""), flag) {
			c.t.Fatalf("without times, a %s gives %+v, %v:\n%q", m.want, r, err, text)
		}
	} else if err == nil || !strings.Contains(err.Error(), flag) {
		c.t.Fatalf("without %s, the error is %v:\n%q", flag, err, text)
	}
}

func TestReconcile_FindsEveryDifferenceBesideMisleadingHeadings(t *testing.T) {
	c := newCasino(t, 3)
	columns := []spelling{
		spellings[0][0], spellings[1][0], spellings[2][0], times("time", time.UnixDate),
		spell("user_id|state|result", func(r bookRow) string { return "48213|NJ|" + r.typeIn("loss", "win", "") }),
	}
	if r, err := c.compare(c.export(c.books, columns), reconcile.Format{}); err != nil || !r.OK || len(r.NotCompared) != 4 || !strings.Contains(r.NotCompared[3], `"user_id"`) {
		t.Errorf("the correct file gives %+v, %v", r, err)
	}
	if r, err := c.compare(c.export(c.books, columns), reconcile.Format{Columns: map[string]string{"player": "user_id"}}); err != nil || len(r.Differences) != r.Rows {
		t.Errorf("a named column of other players gives %+v, %v", r, err)
	}
	for _, m := range mistakes {
		if m.want == reconcile.PlayerDiffers { // the file has no players
			continue
		}
		rows, _ := c.plant(m)
		if r, err := c.compare(c.export(rows, columns), reconcile.Format{}); err != nil || len(r.Differences) != 1 || r.Differences[0].Kind != m.want {
			t.Errorf("a %s gives %+v, %v", m.want, r, err)
		}
	}
}

// comparePlain reconciles rows in the first spellings.
func (c *casino) comparePlain(rows []bookRow) (*reconcile.Report, error) {
	var columns []spelling
	for _, alternatives := range spellings {
		columns = append(columns, alternatives[0])
	}
	return c.compare(c.export(rows, columns), reconcile.Format{})
}

func TestReconcile_ADayCostsADay(t *testing.T) {
	for name, change := range map[string]func(*casino){
		"as it is":     func(*casino) {},
		"cold storage": func(c *casino) { c.coldMS = comparedMS - 3*dayMS },
		"restored, with cold storage": func(c *casino) {
			c.shards[1], c.coldMS = c.shards[1].restoredOffline(len(c.shards[1].ops), "b"), comparedMS-3*dayMS
		},
		"restored without old segments": func(c *casino) {
			c.shards[1] = c.shards[1].restoredOffline(len(c.shards[1].ops), "b")
			c.shards[1].missing = &journal.MissingError{Range: journal.Range{First: 1, Last: 100}}
		},
	} {
		var reads []int64
		for _, days := range []int64{4, 40} {
			c := newCasino(t, days)
			change(c)
			rows, _ := c.plant(mistakes[0]) // an unknown round causes the longest search
			if r, err := c.comparePlain(rows); err != nil || len(r.Differences) != 1 || len(r.Incomplete) != 0 {
				t.Fatalf("%s, after %d days: got %+v, %v", name, days, r, err)
			}
			reads = append(reads, c.reads)
		}
		if reads[0] == 0 || 2*reads[1] > 3*reads[0] {
			t.Errorf("%s: a day reads %d records, and %d with ten times the history", name, reads[0], reads[1])
		}
	}
}

func TestReconcile_DoesNotPassWithoutTheHistory(t *testing.T) {
	c := newCasino(t, 3)
	c.coldMS = comparedMS - dayMS // a late win is older
	r, err := c.comparePlain(c.books)
	if err != nil || r.OK || len(r.Differences) != 0 || !slices.ContainsFunc(r.Undecided, func(e reconcile.Entry) bool { return e.Kind == reconcile.NotCompared }) {
		t.Errorf("without a late win's record, got %+v, %v", r, err)
	}
	c.coldMS = comparedMS + dayMS/2
	if r, err := c.comparePlain(c.books); codeOf(err) != "archived" {
		t.Errorf("without half of the day, got %+v, %v", r, err)
	}
}

func TestReconcile_FindsARoundThatHasBeenOpenForDays(t *testing.T) {
	b := newLoneBet(t)
	c, l := b.casino, b.ledger
	b.row.timeMS = comparedMS + hourMS
	b.do("send")
	b.do("open")
	b.book(wallet.ItemWin, 100, false) // a restore loses the end of the round
	c.shards[1] = l.restoredOffline(len(l.ops), "b")
	c.shards[1].setClock(comparedMS + dayMS)
	if r, err := c.comparePlain(c.books); err != nil || len(r.Differences) != 1 || r.Differences[0].Kind != reconcile.SettledOpenRound {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestReconcile_SaysWhyPlayersWereNotCompared(t *testing.T) {
	c := newCasino(t, 0)
	c.playersErr = api.Refuse("wrong_role", "refused")
	if r, err := c.comparePlain(c.books); err != nil || !r.OK || len(r.NotCompared) != 1 || !strings.Contains(r.NotCompared[0], "read-players") {
		t.Errorf("got %+v, %v", r, err)
	}
	c.playersErr = api.Refuse("unavailable", "no leader")
	if r, err := c.comparePlain(c.books); err == nil {
		t.Errorf("a failed check gives %+v", r)
	}
}

// Midnight may fall anywhere in a round, and the casino's clock may put each row on either side of it.
func TestReconcile_PassesRoundsAtMidnight(t *testing.T) {
	for story, text := range stories {
		steps := strings.Fields("send " + strings.ReplaceAll(text, "+", ""))
		for _, midnightMS := range []int64{comparedMS, comparedMS + dayMS} {
			for before := range int64(len(steps) + 1) {
				for _, skewMS := range []int64{-9000, -1000, 0, 1000, 9000} {
					b := newLoneBet(t)
					for i, step := range steps {
						ms := midnightMS + (int64(i)-before)*1000
						b.ledger.setClock(ms)
						b.row.timeMS = ms + skewMS
						b.do(step)
					}
					b.ledger.setClock(comparedMS + 2*dayMS)
					if r, err := b.comparePlain(b.books); err != nil || !r.OK {
						t.Fatalf("%s, with %d steps before %d and a skew of %d ms: got %+v, %v", story, before, midnightMS, skewMS, r, err)
					}
				}
			}
		}
	}
}

func TestReconcile_RefusesAnUnreadablePlayerOnlyInAColumnOfPlayers(t *testing.T) {
	c := newCasino(t, 3)
	for _, namesPlayers := range []bool{false, true} {
		text := "id;amount_minor;user_id\n"
		for i, r := range c.books {
			if !r.declined {
				player := either(namesPlayers && i%2 == 0, strings.ReplaceAll(r.player, `"`, `""`), "J\xfcrgen")
				text += fmt.Sprintf("%s;%d;\"%s\"\n", r.ItemID, r.amountMinor, player)
			}
		}
		r, err := c.compare(text, reconcile.Format{})
		if namesPlayers && !errors.Is(err, textfile.ErrNotUTF8) || !namesPlayers && (err != nil || !r.OK) {
			t.Errorf("the column names players: %t; got %+v, %v", namesPlayers, r, err)
		}
	}
}
