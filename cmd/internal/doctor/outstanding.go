package doctor

import (
	"fmt"
	"maps"
	"slices"
)

// The steps take the brand as their argument. A login's name includes it, because one person may work
// for several brands.
const (
	loginStep    = "log in with `edgereel cluster issue-token NAME --operator %[1]s --role operator --login | edgereel cluster login - --name NAME-%[1]s`"
	paymentSteps = "; cancel any mistaken payment with `edgereel wallet reverse WALLET --original ID --transaction NEW --reason TEXT --cluster NAME-%[1]s`" +
		"; then run `edgereel wallet rebook DIR/undone-cash.csv --cluster NAME-%[1]s` with the restore's directory, which books what the casino has not repeated"
	roundSteps = ", and run `edgereel round list --cluster NAME-%[1]s`" +
		"; two people then run `edgereel round resolve ROUND --as refund --reason TEXT --cluster NAME-%[1]s`, or `--as pay-win-so-far` if the round has won more than it cost"
)

// outstanding reports what each brand has yet to do after a restore or an incident.
func (c *cluster) outstanding() {
	undone, frozen := c.countByBrand("edgereel_undone_payments"), c.countByBrand("edgereel_frozen_rounds")
	for _, brand := range slices.Sorted(maps.Keys(undone)) {
		c.warn("payments of "+brand, fmt.Sprintf("a restore has undone payments (%d); what they took out of a wallet is reserved", undone[brand]),
			fmt.Sprintf(loginStep+paymentSteps, brand))
	}
	for _, brand := range slices.Sorted(maps.Keys(frozen)) {
		c.warn("rounds of "+brand, fmt.Sprintf("frozen rounds (%d) hold their players' stakes and wins", frozen[brand]),
			fmt.Sprintf(loginStep+roundSteps, brand))
	}
}

// countByBrand sums a gauge over the shards, and omits the brands with 0. Of a shard's replicas, the
// one with the most counts, so that one which is still replaying its log hides nothing.
func (c *cluster) countByBrand(metric string) map[string]int {
	type series struct{ brand, shard string }
	most, sums := map[series]int{}, map[string]int{}
	for _, n := range c.nodes {
		if n.Metrics == nil {
			continue
		}
		for _, m := range n.Metrics.after[metric].GetMetric() {
			key := series{labelOf(m, "operator"), labelOf(m, "shard")}
			most[key] = max(most[key], int(m.GetGauge().GetValue()))
		}
	}
	for key, count := range most {
		if count > 0 {
			sums[key.brand] += count
		}
	}
	return sums
}
