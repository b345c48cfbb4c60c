package telemetry

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// jackpotMetrics have no series until an operator has a pool.
type jackpotMetrics struct {
	fund, age, held, claims, claimWait *prometheus.GaugeVec
}

// create initializes the metrics and returns them for registration.
func (j *jackpotMetrics) create() []prometheus.Collector {
	j.fund = gauge("jackpot_fund_minor", "The money in a pot without its seed, in minor units.", "operator", "pool", "currency", "tier")
	j.age = gauge("jackpot_age_seconds", "The time since the pots that this node shows last included every shard.")
	j.held = gauge("jackpots_held", "1 if an operator's pools take no rounds until an administrator resumes them.", "operator")
	j.claims = gauge("jackpot_claims", "Rounds that are waiting for a jackpot's decision, in the shards that this node leads.", "shard")
	j.claimWait = gauge("jackpot_claim_wait_seconds", "The age of the oldest of those rounds.", "shard")
	return []prometheus.Collector{j.fund, j.age, j.held, j.claims, j.claimWait}
}

// JackpotFund sets the money in a pot.
func (m *Metrics) JackpotFund(operator, pool, currency, tier string, fundMinor int64) {
	m.jackpots.fund.WithLabelValues(operator, pool, currency, tier).Set(float64(fundMinor))
}

// JackpotAge sets the age of the pots that this node shows.
func (m *Metrics) JackpotAge(age time.Duration) { m.jackpots.age.WithLabelValues().Set(age.Seconds()) }

// JackpotsHeld sets whether an operator's pools wait to be resumed.
func (m *Metrics) JackpotsHeld(operator string, held bool) {
	m.jackpots.held.WithLabelValues(operator).Set(oneIf(held))
}

// JackpotClaims sets the number of a shard's waiting claims, and the age of the oldest.
func (m *Metrics) JackpotClaims(shard uint32, waiting int, oldest time.Duration) {
	m.jackpots.claims.WithLabelValues(label(shard)).Set(float64(waiting))
	m.jackpots.claimWait.WithLabelValues(label(shard)).Set(max(oldest.Seconds(), 0))
}
