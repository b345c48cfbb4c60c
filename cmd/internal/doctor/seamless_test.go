package doctor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/edgereel/edgereel/cmd/internal/admin"
)

func TestSeamlessWallets(t *testing.T) {
	gauge := func(name, labels string, value int) string {
		return fmt.Sprintf("# TYPE edgereel_%[1]s gauge\nedgereel_%[1]s{operator=\"acme\"%s} %d\n", name, labels, value)
	}
	outbox := func(status string, ageSeconds int) string {
		labels := fmt.Sprintf(`,currency="EUR",status=%q`, status)
		return gauge("outbox_items", labels, 2) + gauge("outbox_amount_minor", labels, 625) + gauge("outbox_oldest_seconds", labels, ageSeconds)
	}
	configured, unconfigured := gauge("seamless_wallet_configured", "", 1), gauge("seamless_wallet_configured", "", 0)
	const failed = "# TYPE edgereel_seamless_calls_total counter\nedgereel_seamless_calls_total{operator=\"acme\",result=\"failed\"} 3\n"
	for _, test := range []struct{ metrics, want string }{
		{"", ""},
		{configured + outbox("pending", 2), ""},
		{configured + outbox("unmatched", 7200), ""},
		{configured + outbox("pending", 600), "failed: it is not acknowledging transactions (items: 4, worth 12.50 EUR, oldest: 10m0s)\n"},
		{configured + outbox("refused", 1), "failed: it has refused wins or refunds (items: 4, worth 12.50 EUR, oldest: 1s)\n"},
		{configured + outbox("in_doubt", 1), "failed: bets from before a restore are in doubt (items: 4, worth 12.50 EUR, oldest: 1s)\n"},
		{configured + failed, "failed: calls to it fail on a, b\n"},
		{unconfigured, "failed: these voters have no usable settings for it: a, b\n"},
		{
			unconfigured + gauge("seamless_outbox_held", "", 1) + outbox("held", 600),
			"warning: its outbox is held, so its players cannot bet (items: 4, worth 12.50 EUR, oldest: 10m0s)\nwarning: these voters have no usable settings for it: a, b\n",
		},
	} {
		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(test.metrics))
		if err != nil {
			t.Fatal(err)
		}
		m := &Metrics{after: families}
		c := &cluster{nodes: []Node{{Node: admin.Node{Name: "a"}, Metrics: m}, {Node: admin.Node{Name: "b"}, Metrics: m}, {}}}
		c.seamlessWallets()
		var got strings.Builder
		for _, f := range c.found {
			fmt.Fprintf(&got, "%s: %s\n", f.State, f.Says)
			if before, _, pays := strings.Cut(f.Do, "by hand"); pays && !strings.Contains(before, "operator settle") {
				t.Errorf("the advice pays before it stops the retries: %s", f.Do)
			}
		}
		if got.String() != test.want {
			t.Errorf("%s\ngot  %q\nwant %q", test.metrics, &got, test.want)
		}
	}
}
