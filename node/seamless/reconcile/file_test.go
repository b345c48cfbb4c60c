package reconcile

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

func TestReadFile_UsesRoundAndTypeBesideTheCasinosOwnID(t *testing.T) {
	const text = "id,round_id,type,amount\n17,@,bet,1.00\n18,@,win,2.50\n"
	for _, format := range []Format{{}, {SkipForeign: true}} {
		file, err := ReadFile(strings.NewReader(withRound(text)), format)
		if err != nil || len(file.Rows) != 2 || file.Rows[0].String() != testRound+"-bet" || file.Rows[1].String() != testRound+"-win" {
			t.Errorf("%+v: got %+v, %v", format, file, err)
		}
	}
	if _, err := ReadFile(strings.NewReader(text), Format{}); err == nil || !strings.Contains(err.Error(), `"17" is not`) {
		t.Errorf("without any id of Edgereel's, got %v", err)
	}
}

func TestReadFile_StopsWithTheFlag(t *testing.T) {
	for text, want := range map[string]string{
		"id,amount,status\n@-win,1,pending\n":                            `--not-booked="pending"`,
		"id,amount,status\n@-bet,1,ok\n@-win,1,\n":                       `--booked=""`,
		"id,amount,status,result\n@-bet,1,ok,ok\n@-win,1,ok,7\n":         `--booked="7"`,
		"id,amount,Ergebnis\n@-win,1,failed\n":                           `--column status="Ergebnis"`,
		"id,amount,Buchungsstatus\n@-bet,1,1\n@-win,1,0\n":               `--column status="Buchungsstatus"`,
		"id,amount,time\n@-bet,1,2026-11-01\n@-win,1,46327.5\n":          "--column time=",
		"id,amount,time\n@-bet,1,2026-11-01\n@-win,1,31/02/2026 10:00\n": "--column time=",
		"id,amount,status\n@-bet,1,1\n@-win,1,0\n":                       `--booked="1"`,
		"id,amount,success\n@-win,1,false\n":                             `--not-booked="false"`,
		"id,amount,type\n@-win,1,rollback\n":                             "--column type=",
		"id,debit,credit\n@-win,1,2\n":                                   "--column amount=",
		"id,debit,credit\n@-bet,1,\n@-win,2,\n":                          "wrong direction",
		"id,amount,currency\n@-win,1.00 USDT,USD\n":                      "--column currency=",
		"id,amount,currency\n@-win,1.00 USD,EUR\n":                       "--column currency=",
	} {
		if _, err := ReadFile(strings.NewReader(withRound(text)), Format{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestReadFile_ReadsTimes(t *testing.T) {
	want := time.Date(2027, 1, 31, 15, 50, 0, 0, time.UTC).UnixMilli()
	for _, text := range []string{
		"2027-01-31T16:50:00.000+01:00", "2027-01-31 15:50:00+00", "2027-01-31 15:50:00 UTC", "2027-01-31T16:50:00+0100", "2027/1/31 15:50",
		"31/01/2027 15:50", "31.1.2027, 15:50:00", "1/31/2027 3:50 pm", "31-Jan-2027 15:50", "January 31, 2027 3:50:00 PM", "1801410600", "1801410600000",
	} {
		if file, err := ReadFile(strings.NewReader(withRound("id;amount;time\n@-bet;1;"+text)), Format{}); err != nil || file.Rows[0].TimeMS != want {
			t.Errorf("%s: got %+v, %v", text, file, err)
		}
	}
}

func TestReadFile_ListsTheColumns(t *testing.T) {
	file, err := ReadFile(strings.NewReader("ID,External ID,Betrag,Amount,State,User\n"), Format{Columns: map[string]string{"amount": "Betrag", "player": ""}})
	want := []Column{{"ID", ""}, {"External ID", "id"}, {"Betrag", "amount"}, {"Amount", ""}, {"State", "status"}, {"User", ""}}
	if err != nil || !slices.Equal(file.Columns, want) {
		t.Errorf("got %+v, %v", file, err)
	}
}

func TestReadFile_IgnoresAnUnreadableColumnUnlessItIsNamed(t *testing.T) {
	for _, c := range []struct{ role, heading, first, second string }{
		{"status", "state", "NJ", "PA"},
		{"status", "result", "win", "loss"},
		{"status", "round_status", "open", "closed"},
		{"status", "status", "1", "1"},
		{"time", "time", "02/02/2027 10:00", "03/02/2027 10:00"},
		{"time", "time", "Sat Jan 02 10:00:00 UTC 2027", ""},
	} {
		text := withRound("id,amount," + c.heading + "\n@-bet,1," + c.first + "\n@-win,1," + c.second + "\n")
		file, err := ReadFile(strings.NewReader(text), Format{})
		if err != nil || len(file.Rows) != 2 || file.hasColumn(c.role) || len(file.unread) != 1 || !strings.Contains(file.unread[0], `"`+c.heading+`"`) {
			t.Errorf("%v: got %+v, %v", c, file, err)
		}
		if _, err := ReadFile(strings.NewReader(text), Format{Columns: map[string]string{c.role: c.heading}}); err == nil {
			t.Errorf("%v: the named column was ignored", c)
		}
	}
	if _, err := ReadFile(strings.NewReader(withRound("id,amount,round_status\n@-bet,1,settled\n")), Format{}); err != nil {
		t.Errorf("a column that calls every row booked gives %v", err)
	}
}

func TestReadFile_KeepsAGuessedColumnThatShowsAFailure(t *testing.T) {
	for _, c := range []struct {
		heading, bet, win string
		stops             bool
	}{
		{"result", "true", "false", true},
		{"result", "1", "0", true},
		{"outcome", "Y", "N", true},
		{"state", "TX_COMMITTED", "TX_FAILED", true},
		{"status", "RS_ERROR_UNKNOWN", "RS_ERROR_UNKNOWN", true},
		{"success", "0", "0", true},
		{"success", "no", "no", true},
		{"success", "true", "true", false},
		{"result_code", "0", "0", false},
		{"result", "0", "250", false},
		{"vip_status", "true", "false", false},
		{"kyc_status", "KYC_PASSED", "KYC_FAILED", false},
	} {
		text := withRound("id,amount," + c.heading + "\n@-bet,1," + c.bet + "\n@-win,1," + c.win + "\n")
		if _, err := ReadFile(strings.NewReader(text), Format{}); (err != nil) != c.stops {
			t.Errorf("%v: got %v", c, err)
		}
	}
}

func TestReadFile_ReadsAmountsOfAddedCurrencies(t *testing.T) {
	for cells, want := range map[string]struct {
		currency wallet.Currency
		minor    int64
	}{
		"0.00000101,BTC":        {wallet.Currency{Code: "BTC", Exponent: 8}, 101},
		"12.50 USDT,":           {wallet.Currency{Code: "USDT", Exponent: 2}, 1250},
		"DOGE 12.34567891,doge": {wallet.Currency{Code: "DOGE", Exponent: 8}, 1234567891},
		"12.50 SC,SC":           {wallet.Currency{Code: "SC", Exponent: 2}, 1250},
		"USD1 2.50,USD1":        {wallet.Currency{Code: "USD1", Exponent: 2}, 250},
		"USD1 200.50,USD":       {wallet.Currency{Code: "USD", Exponent: 2}, 120050},
	} {
		file, err := ReadFile(strings.NewReader(withRound("id,amount,currency\n@-win,"+cells)), Format{})
		if err != nil {
			t.Fatalf("%s: %v", cells, err)
		}
		if minor, err := file.Rows[0].minor(want.currency); err != nil || minor != want.minor || file.Rows[0].Currency != want.currency.Code {
			t.Errorf("%s is read as %d %s, %v", cells, minor, file.Rows[0].Currency, err)
		}
	}
}

func TestReadFile_ReadsExponents(t *testing.T) {
	const refused = -1
	for cells, want := range map[string]int64{
		"1.01E-06;": 101, "-1e-8;": 1, "1,01E-06 BTC;": 101, "1.500E+00;": 150_000_000, "1,500E0;": 150_000_000, "1.01e-006;": 101,
		"9.007199254740993E7;": 1<<53 + 1, "0E-8;2.5E-7": 25, "0E-8;0.00E+00": 0, "1.0099999999999999e-06;": 101, "1E+99;": refused,
	} {
		file, err := ReadFile(strings.NewReader(withRound("id;debit;credit\n@-win;"+cells)), Format{})
		if err != nil {
			t.Fatalf("%s: %v", cells, err)
		}
		minor, err := file.Rows[0].minor(wallet.Currency{Code: "BTC", Exponent: 8})
		if (err != nil) != (want == refused) || minor != max(want, 0) {
			t.Errorf("%s is read as %d, %v", cells, minor, err)
		}
	}
	file, err := ReadFile(strings.NewReader(withRound("id,amount\n@-win,0E-8\n@-win,1E-8\n")), Format{})
	if err != nil || !isLoss(file.Rows[0]) || isLoss(file.Rows[1]) {
		t.Errorf("only 0E-8 is a loss, but got %+v, %v", file, err)
	}
}
