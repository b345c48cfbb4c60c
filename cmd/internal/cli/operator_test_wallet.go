package cli

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/walletcheck"
)

// operatorVerify is `edgereel operator test-wallet`.
type operatorVerify struct {
	URL          string        `help:"The wallet's URL, up to /players. It must use https, unless its host is a loopback address." required:"" placeholder:"URL"`
	KeyFile      string        `help:"File with the wallet's bearer key." required:"" placeholder:"FILE" type:"path"`
	Player       string        `help:"Id of a test player whom nobody else uses." required:"" placeholder:"ID"`
	CasinoToken  string        `help:"The test player's token for the wallet." required:"" placeholder:"TOKEN"`
	ExpiredToken string        `help:"A token of the same player whose session has ended. Without it, late wins are not tested." placeholder:"TOKEN"`
	PromoTypes   bool          `help:"Send free rounds as promo_types in node.yaml does."`
	CAFile       string        `name:"ca-file" help:"File with the CAs that may sign the wallet's certificate (default: the system's)." placeholder:"FILE" type:"path"`
	Provider     string        `help:"Name by which the casino knows you (default ${default})." default:"edgereel" placeholder:"NAME"`
	Game         string        `help:"Id of a game that the casino has registered (default ${default})." default:"harbor-lines" placeholder:"ID"`
	Currency     string        `help:"Currency of the player's account (default ${default})." default:"EUR" placeholder:"CODE"`
	Decimals     *uint8        `help:"Decimals of the currency, if it is not in ISO 4217." placeholder:"N"`
	Stake        int64         `help:"Test bet in minor units. The player needs 20 times as much (default ${default})." default:"101" placeholder:"MINOR"`
	Balance      *int64        `help:"The player's balance in minor units, as the casino's back office shows it." placeholder:"MINOR"`
	CallTimeout  time.Duration `help:"Time limit of one call, like timeout_ms in node.yaml (default ${default})." default:"2s" placeholder:"DURATION"`
	JSON         bool          `help:"Print JSON, see docs/cli-json.md."`
}

// walletCheckReport is the --json output of operator test-wallet.
type walletCheckReport struct {
	Schema   int               `json:"schema"`
	OK       bool              `json:"ok"`       // true if no check failed; there may be warnings
	Findings []finding.Finding `json:"findings"` // one for each check
	Untested []string          `json:"untested"` // what the verdict does not cover
}

func (*operatorVerify) Help() string {
	return `Tests a casino's wallet server against the contract in docs/casino/seamless-wallet.md,
and says how to fix each failure. It needs no cluster.

It books about 30 small transactions in the test player's account, including repeated and
invalid ones, and then restores the balance. If a fault prevents that, it says what to
correct. Pass --balance to detect a wallet that uses the wrong unit in every amount. The
last line names what was not tested.

Exit codes: 0 no check failed, 1 the checks could not start, 2 usage, 10 a check failed.

Examples:
  edgereel operator test-wallet --url https://wallet.casino.example/pam --key-file wallet.key --player test-1 --casino-token "$TOKEN"
  edgereel operator test-wallet --url http://localhost:8080 --key-file wallet.key --player test-1 --casino-token "$TOKEN" --balance 100000 --json`
}

// Run tests the wallet.
func (o *operatorVerify) Run(ctx context.Context, std *streams) error {
	cfg, err := o.config()
	if err != nil {
		return usage("%w", err)
	}
	if cfg.Wallet.Key, err = pam.ReadKey(o.KeyFile); err != nil {
		return fmt.Errorf("read --key-file: %w", err)
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	defer context.AfterFunc(ctx, stop)() // a second signal does not wait for the balance to be restored
	results, err := walletcheck.Run(ctx, cfg)
	if err != nil {
		return err
	}
	noteChange(ctx)
	var found []finding.Finding
	for _, r := range results {
		found = append(found, finding.Finding{Check: r.Check, State: finding.State(r.State), Says: r.Says, Do: r.Do})
	}
	report := walletCheckReport{Schema: 1, OK: finding.OK(found), Findings: found, Untested: walletcheck.Untested(results)}
	if o.JSON {
		err = printJSON(std.out, report)
	} else if err = finding.Print(std.out, found); err == nil {
		verdict := "fails"
		if report.OK {
			verdict = "passes the checks that ran"
		}
		_, err = fmt.Fprintf(std.out, "\nThe wallet %s. Not tested: %s.\n", verdict, strings.Join(report.Untested, "; "))
	}
	if err == nil && !report.OK {
		return errVerdict
	}
	return err
}

// config checks the flags. The result has no key yet.
func (o *operatorVerify) config() (cfg walletcheck.Config, err error) {
	if err := config.CheckWalletURL(o.URL); err != nil {
		return cfg, fmt.Errorf("--url %w", err)
	}
	if o.Stake < 1 || o.Stake > math.MaxInt32 || o.CallTimeout <= 0 {
		return cfg, fmt.Errorf("--stake must be 1 to %d, and --call-timeout must be positive", math.MaxInt32)
	}
	if o.ExpiredToken != "" && (o.ExpiredToken == o.CasinoToken || pam.CheckLogin("player", o.ExpiredToken, "") != nil) {
		return cfg, errors.New("--expired-token must differ from --casino-token, and have up to 255 printable ASCII characters without spaces")
	}
	currency, err := walletcheck.Currency(strings.ToUpper(o.Currency), o.Decimals)
	if err != nil {
		return cfg, err
	}
	return walletcheck.Config{
		Wallet: pam.Config{URL: o.URL, Provider: o.Provider, CAFile: o.CAFile, Timeout: o.CallTimeout},
		Player: pam.Player{ID: o.Player, Token: o.CasinoToken, Currency: currency}, Game: o.Game, StakeMinor: o.Stake, BalanceMinor: o.Balance,
		ExpiredToken: o.ExpiredToken, PromoTypes: o.PromoTypes,
	}, pam.CheckLogin(o.Player, o.CasinoToken, o.Game)
}
