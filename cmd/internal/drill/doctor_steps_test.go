package drill_test

import (
	"encoding/json"
	"io"
	"regexp"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// One person runs the commands that doctor prints for two brands, in the guide's shell.
func TestDoctor_PrintsStepsThatWork(t *testing.T) {
	tier.CI(t)
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
		t.Setenv(name, t.TempDir())
	}
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
		c := startCluster(t, dir)
		t.Setenv(clusterfile.EnvName, c.file)
		c.run("operator", "create", "nova", "--jurisdiction", "TEST", "--reason", "test")
		wallets := map[string]string{}
		for _, brand := range []string{"acme", "nova"} {
			runPipeline(t, "edgereel cluster issue-token server --role operator --login --operator "+brand+" | edgereel cluster login - --name "+brand)
			operator := c.client.Operator(must(clusterfile.Read(must(clusterfile.Named(brand))(t)))(t).OperatorToken)
			wallets[brand] = must(operator.OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: anna, Currency: "EUR", HomeRegion: "eu"}))(t).GetWallet().GetWallet()
			run(t, 0, "wallet", "deposit", wallets[brand], "--transaction=funds", "--amount=500", "--reason=test", "--cluster", brand)
		}
		before := c.divideTime(wallets["acme"])
		for brand, wallet := range wallets {
			run(t, 0, "wallet", "withdraw", wallet, "--transaction=payout", "--amount=200", "--reason=test", "--cluster", brand)
			run(t, 0, "wallet", "deposit", wallet, "--transaction=typo", "--amount=9000", "--reason=test", "--cluster", brand)
		}
		c.run("backup", "now")
		c.stop()

		r := l.restore(t, "prod-2", "--time", before)
		c = startCluster(t, r.dir)
		t.Setenv(clusterfile.EnvName, c.file)
		for brand, wallet := range wallets {
			var steps string
			patience.Until(t, "the steps of "+brand, func() bool { steps = c.doctorSteps("payments of " + brand); return steps != "" })
			placeholders := strings.NewReplacer("NAME", "ann", "WALLET", wallet, "ID", "typo", "NEW", "cancel", "TEXT", "mistake", "DIR", r.dir)
			for _, command := range regexp.MustCompile("`(edgereel .*?)`").FindAllStringSubmatch(steps, -1) {
				runPipeline(t, placeholders.Replace(command[1]))
			}
			patience.Until(t, "nothing to be outstanding", func() bool { return c.doctorSteps("payments of "+brand) == "" })
			if got := runJSON[map[string]any](t, 0, "wallet", "show", wallet, "--cluster", "ann-"+brand); got["balance_minor"] != 300.0 {
				t.Errorf("want only the payout repeated: %v", got)
			}
		}
	})
}

// doctorSteps returns the advice that follows a finding, or nothing if doctor has no such finding.
func (c *cluster) doctorSteps(finding string) string {
	var out strings.Builder
	var report struct{ Findings []struct{ Check, Do string } }
	cli.Main(loopback.Context(c.t), []string{"doctor", "--json", "--cluster", c.file}, strings.NewReader(""), &out, io.Discard)
	check(c.t, json.Unmarshal([]byte(out.String()), &report))
	for _, f := range report.Findings {
		if f.Check == finding {
			return f.Do
		}
	}
	return ""
}

// runPipeline runs commands that are joined by | and have no quoted arguments.
func runPipeline(t *testing.T, line string) {
	t.Helper()
	var input string
	for command := range strings.SplitSeq(line, "|") {
		var out, errs strings.Builder
		if code := cli.Main(loopback.Context(t), strings.Fields(command)[1:], strings.NewReader(input), &out, &errs); code != 0 {
			t.Fatalf("%s: exit code %d\n%s%s", command, code, &out, &errs)
		}
		input = out.String()
	}
}
