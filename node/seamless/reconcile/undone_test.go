package reconcile

import (
	"strings"
	"testing"
)

const (
	undoneHeader  = "time,operator,kind,transaction_id,wallet,currency,amount_minor,reverses,shard,sequence,epoch,approver,reason\n"
	undoneDeposit = "2026-11-01T08:30:00.000Z,acme,deposit,'=card,00f3a1b2c3d4e5f60718293a4b5c6d7e,EUR,50000,,1,9,1,,café\n"
	undonePayout  = "2026-11-01T08:31:00.000Z,acme,withdraw,007,00f3a1b2c3d4e5f60718293a4b5c6d7e,EUR,-2000,,1,10,1,,\n"
	undoneFile    = undoneHeader + undoneDeposit + undonePayout
)

func editUndone(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(undoneFile) }

func TestReadUndone_AsSpreadsheetsSaveIt(t *testing.T) {
	for name, text := range map[string]string{
		"unchanged": undoneFile,
		"sorted":    undoneHeader + undonePayout + undoneDeposit + ",,,,\nTotal,,,,,,48000\n",
		"German":    "\ufeffsep=;\r\n" + editUndone(",", ";", "\n", "\r\n", "50000", "50.000", "-2000", "-2.000,00"),
		"English":   editUndone("50000", `"50,000.00"`, "'=", "="),
		"tabs":      editUndone(",", "\t", "-2000", "−2\u00a0000"),
	} {
		got, err := ReadUndone(strings.NewReader(text))
		if err != nil || len(got) != 2 || got[0].TransactionID != "=card" || got[0].AmountMinor != 50_000 || got[0].Reason != "café" || got[1].TransactionID != "007" || got[1].AmountMinor != -2000 {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestReadUndone_NamesTheCause(t *testing.T) {
	for want, text := range map[string]string{
		"workbook":                        "PK\x03\x04",
		"no line has the headings":        undoneDeposit,
		"lacks amount_minor":              editUndone("amount_minor", "amount"),
		"line 2: amount_minor":            editUndone("50000", "5E+04"),
		"line 3: amount_minor":            editUndone("-2000", "-20.50"),
		"line 3: the kind":                editUndone("withdraw", "payout"),
		"not a wallet id":                 editUndone("00f3", "f3"),
		`"reason": the text is not UTF-8`: editUndone("é", "\xe9"),
		"not closed":                      editUndone("café", `"café`),
	} {
		if _, err := ReadUndone(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
