package doctor

import (
	"fmt"
	"maps"
	"slices"
)

// outstanding reports what each brand has yet to do after a restore or an incident.
func (c *cluster) outstanding() {
	undone, frozen := c.countByBrand("edgereel_undone_payments"), c.countByBrand("edgereel_frozen_rounds")
	for _, brand := range slices.Sorted(maps.Keys(undone)) {
		c.warn("payments of "+brand, fmt.Sprintf("a restore has undone payments (%d); what they took out of a wallet is reserved", undone[brand]),
			staffLogin(brand)+"; cancel any mistaken payment with `edgereel wallet reverse`; then have the casino repeat its calls, or run `edgereel wallet rebook DIR/undone-cash.csv --cluster NAME` with the restore's directory")
	}
	for _, brand := range slices.Sorted(maps.Keys(frozen)) {
		c.warn("rounds of "+brand, fmt.Sprintf("frozen rounds (%d) hold their players' stakes and wins", frozen[brand]),
			staffLogin(brand)+", and run `edgereel round list --cluster NAME`; two people then run `edgereel round resolve ROUND --as refund --reason TEXT --cluster NAME`, or `--as pay-win-so-far` if the round has won more than it cost")
	}
}

func staffLogin(brand string) string {
	return "log in with `edgereel cluster issue-token NAME --operator " + brand + " --role operator --login | edgereel cluster login - --name NAME`"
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
