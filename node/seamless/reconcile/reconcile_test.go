package reconcile

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/wallet"
)

const testRound = "5f0c2b8a8b7d663d33639ba1b41011ae"

var (
	noon       = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	testPeriod = Period{FromMS: noon.Add(-time.Hour).UnixMilli(), ToMS: noon.Add(time.Hour).UnixMilli(), Margin: time.Minute}
)

// withRound writes the test round's id in place of each @.
func withRound(text string) string { return strings.ReplaceAll(text, "@", testRound) }

func TestReadFile_AcceptsFilesAsPeopleSaveThem(t *testing.T) {
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(withRound("id\tamount\r\n@-bet\t1234,50\r\n"))
	for name, text := range map[string]string{
		"plain":                  "transaction_id,amount\n@-bet,1234.50\n",
		"UTF-16 with tabs":       utf16,
		"Windows-1252":           "Ums\xe4tze\nSpieler;ID;Amount;Type;State;W\xe4hrung\nJ\xfcrgen;@-bet;-1.234,50;D\xe9bit;Th\xfcringen;\x80\nSumme \x80;;1\n",
		"a letter after a word":  "id;ID \xe8\xe3\xf0\xee\xea\xe0;amount_minor;Amount \xd8\n@-bet;7;123450;0,75\n",
		"a sign after a word":    "id;Amount\xa0(\x80)\n@-bet;1234,50\n",
		"title, blanks and sums": "\ufeffsep=;\r\n\"Report; November\r\n;;\r\nTransaction ID;Amount;\r\n\r\n@-bet;1 234,5;\r\n;;\r\nTotal;1 234,5\r\n",
		"carriage returns":       "id,amount\r@-bet,\"(1,234.50)\"\r",
		"upper case":             "ID, AMOUNT\n" + strings.ToUpper(testRound) + "-BET, \"EUR 1,234.50\"",
		"the casino's own ids":   "transaction_id,providerTransactionId,cashAmount\n17,@-bet,1234.4999999999999\n",
		"round and type":         "round_id,type,amount_minor\n@,Withdraw,123450\n",
		"joined files":           "id,amount\nid,amount\n'@-bet,'-1234.500000\n",
		"rows that do not count": "id,amount,status\n@-win,5,FAILED\n7e577e577e57663d33639ba1b41011ae-bet,1,ok\n@-bet,1234.5,ok\n",
	} {
		file, err := ReadFile(strings.NewReader(withRound(text)), Format{})
		if err != nil || len(file.Rows) != 1 {
			t.Errorf("%s: %+v, %v", name, file, err)
			continue
		}
		if minor, err := file.Rows[0].minor(wallet.Currency{Code: "EUR", Exponent: 2}); minor != 123450 || file.Rows[0].String() != testRound+"-bet" {
			t.Errorf("%s: %s of %d, %v", name, file.Rows[0].ItemID, minor, err)
		}
	}
}

func TestReadFile_NamesTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"":                                         "empty",
		"PK\x03\x04":                               "save it as CSV",
		"id,amount\n@-bet,1\x00\n":                 "line 2: the text has a zero byte",
		"@-bet,1.00\n":                             "--column id=HEADING",
		"id,amount,Amount\n":                       "two columns",
		"title\nid,amount\n\n17,1.00\n":            `line 4: "17" is not a transaction id`,
		"id,amount\n@-bet,1,50\n":                  "more cells than the header",
		"id;amount\n@-bet;1,500\n":                 "--decimal-mark",
		"id;amount\n@-bet;1,50\n@-win;2.50\n":      "line 3",
		"id,amount\n@-bet,1E+999999999\n":          "is not an amount",
		"id;amount\n@-bet;1,50\n@-win;2.500E0\n":   "with the decimal mark",
		"id,amount\n@-bet,\n":                      "is not an amount",
		"id,amount,note\n@-bet,1,\"a\n@-win,1,b\n": "not closed",
	} {
		if _, err := ReadFile(strings.NewReader(withRound(text)), Format{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestReadFile_RefusesUsedCellsThatAreNotUTF8(t *testing.T) {
	for text, format := range map[string]Format{
		"id;amount\n@-bet;1,50\xa0\x80\n":                      {},
		"id;amount;currency\n@-bet;1;\x80\n":                   {},
		"id;amount;player\n@-bet;1;J\xfcrgen\n":                {Columns: map[string]string{"player": "player"}},
		"id;amount;time\n@-bet;1;1. M\xe4rz 2026\n":            {},
		"id;amount\n@-bet\xa0;1\n":                             {SkipForeign: true},
		"round;type;amount\n@;D\xe9bit;1\n":                    {},
		"id;amount;status\n@-bet;1;R\xe9ussi\n@-win;1;ok\n":    {},
		"id;amount;result\n@-bet;1;\xc9chec\n@-win;1;Valide\n": {NotBooked: []string{"Échec"}},
		"title\nid;amount;W\xe4hrung\n@-bet;1;EUR\n":           {Columns: map[string]string{"currency": "Währung"}},
	} {
		if _, err := ReadFile(strings.NewReader(withRound(text)), format); !errors.Is(err, textfile.ErrNotUTF8) || !strings.HasPrefix(err.Error(), "line 2: ") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestReadFile_SkipsUnusedCellsThatAreNotUTF8(t *testing.T) {
	const text = "id;amount;status;player;R\xe9gion\n@-bet;1;ok;anna;\xcele\n@-win;1;failed;J\xfcrgen;\nd\xe9p\xf4t;1;ok;J\xfcrgen;\n"
	file, err := ReadFile(strings.NewReader(withRound(text)), Format{SkipForeign: true})
	if err != nil || len(file.Rows) != 1 || file.Skipped != (Skipped{Declined: 1, Foreign: 1}) || file.Columns[4].Heading != "R\uFFFDgion" {
		t.Errorf("got %+v, %v", file, err)
	}
}

func TestReadFile_FollowsTheFormat(t *testing.T) {
	format := Format{
		Columns: map[string]string{"id": "Referenz", "amount": "Betrag", "time": "Zeit"}, DecimalMark: ",", Zone: time.FixedZone("", 3600), SkipForeign: true,
	}
	file, err := ReadFile(strings.NewReader(withRound("Zeit;Referenz;Betrag\n01.11.2026 13:00;@-bet;1.500\n;other;1\n")), format)
	if err != nil || len(file.Rows) != 1 || file.Skipped.Foreign != 1 || file.Rows[0].TimeMS != noon.UnixMilli() || file.Rows[0].amount != "01500.0" {
		t.Errorf("got %+v, %v", file, err)
	}
}

type records = []*edgereelv1.SeamlessRecord

func at(offset time.Duration, kind edgereelv1.SeamlessRecord_Kind, amountMinor int64) *edgereelv1.SeamlessRecord {
	return &edgereelv1.SeamlessRecord{
		Kind: kind, AmountMinor: amountMinor, CasinoRound: testRound, Wallet: "w", Currency: "EUR", Exponent: 2, TimeMs: noon.Add(offset).UnixMilli(),
	}
}

// playedRound has a bet of 1.00, and a win that the casino acknowledges at once.
func playedRound(opened, closed time.Duration, winMinor int64) records {
	return records{
		at(opened, edgereelv1.SeamlessRecord_KIND_BET, 100),
		at(closed, edgereelv1.SeamlessRecord_KIND_WIN, winMinor), at(closed, edgereelv1.SeamlessRecord_KIND_WIN_DELIVERED, 0),
	}
}

func cancelledBet(cancelled time.Duration) records {
	return records{at(0, edgereelv1.SeamlessRecord_KIND_INTENT, 100), at(cancelled, edgereelv1.SeamlessRecord_KIND_CANCELLED, 0)}
}

// wholeLedger is a response with all of a shard's records.
func wholeLedger(all records) *edgereelv1.FollowResponse {
	return &edgereelv1.FollowResponse{Seamless: &edgereelv1.SeamlessRecords{Records: all, FromBeginning: true}, Balances: &edgereelv1.ShardBalances{}}
}

// fixedFeed sends one response, whatever it is asked for. The tests of node/feed compare files
// with the real feed.
type fixedFeed struct{ res *edgereelv1.FollowResponse }

func (fixedFeed) Shards(context.Context) ([]uint32, error) { return []uint32{1}, nil }

func (f fixedFeed) Follow(context.Context, *edgereelv1.FollowRequest) iter.Seq2[*edgereelv1.FollowResponse, error] {
	return func(yield func(*edgereelv1.FollowResponse, error) bool) { yield(f.res, nil) }
}

func compare(t *testing.T, rows, item string, res *edgereelv1.FollowResponse) *Report {
	t.Helper()
	file, err := ReadFile(strings.NewReader(withRound("id,amount,currency,time\n"+rows)), Format{})
	if err != nil {
		t.Fatal(err)
	}
	c := NewComparison(file, nil, testPeriod)
	if kind, status, ok := strings.Cut(item, " "); ok {
		err = c.AddItem(&edgereelv1.OutboxItem{
			TransactionId: testRound + "-" + kind, Kind: kind, Status: status, Wallet: "w", AmountMinor: 100, Currency: "EUR", Exponent: 2, CreatedAtMs: noon.UnixMilli(),
		})
	}
	if err == nil {
		err = c.AddLedger(t.Context(), fixedFeed{res}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	report, err := c.Report()
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestReport_NamesEachDifference(t *testing.T) {
	const bet, win, cancel = "@-bet,1.00,EUR\n", "@-win,2.50,EUR\n", "@-cancel,1.00,EUR\n"
	played := playedRound(0, 0, 250)
	for name, test := range map[string]struct {
		rows   string
		ledger records
		item   string
		// want lists the differences, and then the undecided entries. do is part of the advice.
		want, do string
	}{
		"equal":                      {bet + win, played, "", "[] []", ""},
		"a refunded round":           {bet + "@-win,1,EUR\n", playedRound(0, 0, 100), "", "[] []", ""},
		"a loss without a row":       {bet, playedRound(0, 0, 0), "", "[] []", ""},
		"an open round":              {bet, played[:1], "", "[] []", ""},
		"a cancelled bet":            {bet + cancel, cancelledBet(0), "", "[] []", ""},
		"a refunded unknown bet":     {bet + cancel, nil, "", "[unknown_round] []", ""},
		"a refund alone":             {cancel, nil, "", "[refund_without_bet] []", ""},
		"an unmatched refund":        {cancel, nil, "cancel unmatched", "[refund_without_bet] []", "not due"},
		"a win alone":                {win, nil, "", "[unknown_round] []", "earlier files"},
		"opened before the range":    {win, playedRound(-48*time.Hour, 0, 250), "", "[] []", ""},
		"closed after the range":     {bet, playedRound(0, 2*time.Hour, 250), "", "[] []", ""},
		"a late win":                 {win, playedRound(-2*time.Hour, -2*time.Hour, 250), "", "[] []", ""},
		"at the start":               {"", playedRound(-2*time.Hour, -time.Hour, 250), "", "[] [near_edge]", ""},
		"at the end":                 {bet, playedRound(0, time.Hour-time.Second, 250), "", "[] [near_edge]", ""},
		"cancelled after the end":    {"@-bet,1.00,EUR,2026-11-01T12:59:59Z\n", cancelledBet(time.Hour + time.Second), "", "[] [near_edge]", ""},
		"a stake that is kept":       {bet, nil, "cancel unmatched", "[missing_refund] []", "Refund nothing by hand"},
		"a bet that never came":      {"", nil, "cancel unmatched", "[] [in_outbox]", ""},
		"a pending win":              {bet, played[:2], "win pending", "[] [in_outbox]", ""},
		"a held cancellation":        {bet, nil, "cancel held", "[] [in_outbox]", ""},
		"a bet in flight":            {bet, nil, "bet pending", "[] [in_outbox]", ""},
		"a lost bet":                 {"@-bet,1.00,EUR,2026-11-01T12:00:00Z\n", nil, "", "[unknown_bet] []", "refund the bet"},
		"a lost round":               {bet + win, nil, "", "[unknown_round] []", "Move no money"},
		"no rows":                    {"", played, "", "[missing_bet missing_win] []", ""},
		"other amounts":              {"@-bet,100,EUR\n@-win,2.50,USD\n", played, "", "[bet_differs win_differs] []", ""},
		"a short refund":             {bet + "@-cancel,0.50,EUR\n", nil, "", "[refund_differs] []", ""},
		"played and cancelled":       {bet + win + cancel, played, "", "[cancelled_round] []", ""},
		"settled only at the casino": {bet + win, played[:1], "", "[settled_open_round] []", "round resolve"},
		"a row twice":                {bet + win + win, played, "", "[duplicate] []", ""},
		"a refused win":              {bet, played[:2], "win refused", "[refused] []", ""},
		"in doubt and unsettled":     {bet, nil, "bet in_doubt", "[in_doubt] []", "--as cancel"},
		"in doubt and paid":          {bet + win, nil, "bet in_doubt", "[in_doubt] []", "--as remove"},
	} {
		r := compare(t, test.rows, test.item, wholeLedger(test.ledger))
		kinds := func(list []Entry) (all []Kind) {
			for _, e := range list {
				if all = append(all, e.Kind); e.Do == "" || !strings.Contains(e.Do, test.do) {
					t.Errorf("%s: the advice is %q, want %q", name, e.Do, test.do)
				}
			}
			return all
		}
		if got := fmt.Sprint(kinds(r.Differences), kinds(r.Undecided)); got != test.want || r.OK != strings.HasPrefix(got, "[]") {
			t.Errorf("%s: got %s, ok %t, want %s", name, got, r.OK, test.want)
		}
	}
}

func TestReport_SaysWhenAnAmountMayBeRounded(t *testing.T) {
	for _, c := range []struct {
		written           string
		minor             int64
		noted, incomplete bool
	}{
		{"2.50E+00", 250, false, false},
		{"1.234567E+04", 1234567, false, false},
		{"0E+00", 0, false, false},
		{"12300000", 1230000000, false, false},
		{"1.25E+01", 1250, true, false},
		{"1.23E+07", 1230000000, false, true},
	} {
		r := compare(t, "@-bet,1.00,EUR\n@-win,"+c.written+",EUR\n", "", wholeLedger(playedRound(0, 0, c.minor)))
		if len(r.Differences) > 0 || slices.Contains(r.NotCompared, mayBeRounded) != c.noted || (len(r.Incomplete) > 0) != c.incomplete || r.OK == c.incomplete {
			t.Errorf("%s: got %+v", c.written, r)
		}
	}
}

func TestReport_SaysWhenTheLedgerIsIncomplete(t *testing.T) {
	lost, behind := wholeLedger(nil), wholeLedger(nil)
	lost.Gap, behind.WatermarkMs = &edgereelv1.SequenceRange{}, noon.UnixMilli()
	for _, res := range []*edgereelv1.FollowResponse{lost, behind} {
		if r := compare(t, "", "", res); r.OK || len(r.Incomplete) != 1 {
			t.Errorf("%v: got %+v", res, r)
		}
	}
}

func TestReport_NeverAdvisesPayingARefusedWinTwice(t *testing.T) {
	played := wholeLedger(playedRound(0, 0, 250)[:2])
	booked := compare(t, "@-bet,1.00,EUR\n@-win,2.50,EUR\n", "win refused", played).Differences
	if len(booked) != 1 || !strings.HasPrefix(booked[0].Do, "Move no money") {
		t.Errorf("the casino has booked the win, but got %+v", booked)
	}
	// The win is retried until the first approval, so that must precede the payment.
	lacking := compare(t, "@-bet,1.00,EUR\n", "win refused", played).Differences
	if len(lacking) != 1 {
		t.Fatalf("got %+v", lacking)
	}
	if before, _, ok := strings.Cut(lacking[0].Do, "by hand"); !ok || !strings.Contains(before, "operator settle") {
		t.Errorf("the advice pays before it stops the retries: %s", lacking[0].Do)
	}
}
