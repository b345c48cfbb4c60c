package cli

import (
	"net/http"
	"testing"

	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// The wallet refuses late wins, which only an expired token can show.
func TestOperatorVerify_SaysWhatItDidNotTest(t *testing.T) {
	casino, err := testcasino.Start(t.TempDir(), func(wallet http.Handler) http.Handler { return wallet })
	if err != nil {
		t.Fatal(err)
	}
	defer casino.Close()
	at, live := casino.Settings("")[0], casino.Deposit("anna", sandbox.Euro(), 10_000)
	expired := casino.Login(live, "yesterday")
	casino.SetExpired(expired, true)
	casino.SetStrict(true)
	for _, test := range []struct {
		live, expired string
		code          int
		want          string
	}{
		{live, "", 0, "The wallet passes the checks that ran. Not tested: expired token; late win; late cancellation; wins and"},
		{live, expired, 10, "The wallet fails. Not tested: wins and"},
		{expired, live, 10, "The wallet fails. Not tested: bet; "},
		{live, live, 2, "--expired-token must differ"},
	} {
		code, out, errs := mainRun(t, "operator", "test-wallet", "--url", at.URL, "--key-file", at.KeyFile, "--call-timeout", "1m",
			"--player", "anna", "--casino-token", test.live, "--expired-token", test.expired)
		if wantTexts(t, out+errs, test.want); code != test.code || casino.BalanceMinor(live) != 10_000 {
			t.Errorf("the exit code is %d, want %d, and the balance is %d", code, test.code, casino.BalanceMinor(live))
		}
	}
}
