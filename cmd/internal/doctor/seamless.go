package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/edgereel/edgereel/wallet/moneytext"
)

// oldItemAge matches the alert EdgereelOutboxStuck.
const oldItemAge = 5 * time.Minute

// seamlessOperator is what the voters' metrics say about one operator's wallet.
type seamlessOperator struct {
	held         bool
	unconfigured []string
	// failing lists the voters whose calls all failed between the two readings.
	failing []string
	// backlogs is keyed by status.
	backlogs map[string]backlog
}

// backlog sums the outbox items with one status.
type backlog struct {
	items       int64
	amountMinor map[string]int64
	oldest      time.Duration
}

func (b backlog) String() string {
	var sums []string
	for _, code := range slices.Sorted(maps.Keys(b.amountMinor)) {
		sums = append(sums, moneytext.OfCode(b.amountMinor[code], code))
	}
	return fmt.Sprintf("items: %d, worth %s, oldest: %s", b.items, cmp.Or(strings.Join(sums, " and "), "nothing"), b.oldest.Round(time.Second))
}

// seamlessWallets reports the casinos' wallets that cannot be called, and the money that waits
// for them. While an outbox is held, its problems are warnings, because a test copy keeps them.
func (c *cluster) seamlessWallets() {
	operators := c.seamlessOperators()
	for _, name := range slices.Sorted(maps.Keys(operators)) {
		o, check, report := operators[name], "wallet of "+name, c.fail
		list := "`edgereel operator outbox " + name + "`"
		if o.held {
			report = c.warn
			report(check, fmt.Sprintf("its outbox is held, so its players cannot bet (%s)", o.backlogs["held"]),
				"unless this is a test copy, stop the old cluster and run `edgereel operator set "+name+" --resume-outbox --reason TEXT`, then `edgereel operator reconcile FILE --from TIME` with the casino's transactions; see docs/casino/seamless-wallet.md")
		}
		if len(o.unconfigured) > 0 {
			report(check, "these voters have no usable settings for it: "+strings.Join(o.unconfigured, ", "),
				"unless this is a test copy, add it to seamless_wallets in their node.yaml, check key_file and ca_file, and run `edgereel node reload`")
		}
		if len(o.failing) > 0 {
			report(check, "calls to it fail on "+strings.Join(o.failing, ", "), "read the cause in those voters' logs, and test the wallet with `edgereel operator test-wallet`")
		}
		if b := o.backlogs["pending"]; b.oldest > oldItemAge {
			report(check, fmt.Sprintf("it is not acknowledging transactions (%s)", b), "tell the casino; the items are retried until it responds, and "+list+" lists them")
		}
		if b := o.backlogs["refused"]; b.items > 0 {
			report(check, fmt.Sprintf("it has refused wins or refunds (%s)", b),
				"read the casino's error codes with "+list+"; have it fix the cause, or stop the retries with `edgereel operator settle` before it pays by hand")
		}
		if b := o.backlogs["in_doubt"]; b.items > 0 {
			report(check, fmt.Sprintf("bets from before a restore are in doubt (%s)", b),
				"compare the casino's transactions with `edgereel operator reconcile`, then use `edgereel operator settle`")
		}
	}
}

func (c *cluster) seamlessOperators() map[string]*seamlessOperator {
	operators := map[string]*seamlessOperator{}
	for _, n := range c.nodes {
		if n.Metrics == nil {
			continue
		}
		for _, m := range n.Metrics.after["edgereel_seamless_wallet_configured"].GetMetric() {
			name := labelOf(m, "operator")
			o := cmp.Or(operators[name], &seamlessOperator{backlogs: map[string]backlog{}})
			if operators[name] = o; m.GetGauge().GetValue() == 0 {
				o.unconfigured = append(o.unconfigured, n.Name)
			}
			o.add(name, n)
		}
	}
	return operators
}

// add adds one voter's metrics. Only a shard's leader reports its outboxes.
func (o *seamlessOperator) add(name string, n Node) {
	series := func(families map[string]*dto.MetricFamily, metric string) []*dto.Metric {
		return slices.DeleteFunc(slices.Clone(families[metric].GetMetric()), func(m *dto.Metric) bool { return labelOf(m, "operator") != name })
	}
	for _, m := range series(n.Metrics.after, "edgereel_seamless_outbox_held") {
		o.held = o.held || m.GetGauge().GetValue() != 0
	}
	calls := map[bool]float64{} // by whether they failed
	for sign, families := range map[float64]map[string]*dto.MetricFamily{1: n.Metrics.after, -1: n.Metrics.before} {
		for _, m := range series(families, "edgereel_seamless_calls_total") {
			calls[labelOf(m, "result") == "failed"] += sign * m.GetCounter().GetValue()
		}
	}
	if calls[true] > 0 && calls[false] == 0 {
		o.failing = append(o.failing, n.Name)
	}
	each := func(metric string, add func(b *backlog, currency string, value int64)) {
		for _, m := range series(n.Metrics.after, metric) {
			status := labelOf(m, "status")
			b := o.backlogs[status]
			if b.amountMinor == nil {
				b.amountMinor = map[string]int64{}
			}
			add(&b, labelOf(m, "currency"), int64(m.GetGauge().GetValue()))
			o.backlogs[status] = b
		}
	}
	each("edgereel_outbox_items", func(b *backlog, _ string, items int64) { b.items += items })
	each("edgereel_outbox_amount_minor", func(b *backlog, currency string, minor int64) { b.amountMinor[currency] += minor })
	each("edgereel_outbox_oldest_seconds", func(b *backlog, _ string, seconds int64) {
		b.oldest = max(b.oldest, time.Duration(seconds)*time.Second)
	})
}
