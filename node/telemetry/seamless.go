package telemetry

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// seamlessMetrics have no series unless an operator is seamless.
type seamlessMetrics struct {
	calls                 *prometheus.CounterVec
	callTime              *prometheus.HistogramVec
	configured, held      *prometheus.GaugeVec
	items, amount, oldest *prometheus.GaugeVec
	series                *outboxSeries
}

// outboxSeries has the labels of each shard's outbox gauges. The mutex guards byShard.
type outboxSeries struct {
	mu      sync.Mutex
	byShard map[uint32]map[[5]string]bool
}

// create initializes the metrics and returns them for registration.
func (s *seamlessMetrics) create() []prometheus.Collector {
	of := []string{"shard", "operator", "currency", "kind", "status"}
	s.calls = counter("seamless_calls_total", "Calls to seamless operators' wallets: `ok`, `refused` for one player, or `failed`.", "operator", "call", "result")
	s.callTime = histogram("seamless_call_seconds", "Duration of calls to seamless operators' wallets.", prometheus.ExponentialBuckets(0.002, 2, 12), "operator")
	s.configured = gauge("seamless_wallet_configured", "1 if this voter has usable settings for a seamless operator's wallet.", "operator")
	s.held = gauge("seamless_outbox_held", "1 if this cluster does not call a seamless operator's wallet until an administrator resumes it.", "operator")
	s.items = gauge("outbox_items", "Transactions that a casino has not acknowledged, in the shards that this node leads.", of...)
	s.amount = gauge("outbox_amount_minor", "The sum of those transactions, in minor units.", of...)
	s.oldest = gauge("outbox_oldest_seconds", "The age of the oldest of those transactions.", of...)
	s.series = &outboxSeries{byShard: map[uint32]map[[5]string]bool{}}
	return []prometheus.Collector{s.calls, s.callTime, s.configured, s.held, s.items, s.amount, s.oldest}
}

// WalletCalled counts a call to a seamless operator's wallet.
func (m *Metrics) WalletCalled(operator, call, result string, took time.Duration) {
	m.seamless.calls.WithLabelValues(operator, call, result).Inc()
	m.seamless.callTime.WithLabelValues(operator).Observe(took.Seconds())
}

// SeamlessWallet sets whether this voter could call an operator's wallet, and whether it may not.
func (m *Metrics) SeamlessWallet(operator string, configured, held bool) {
	m.seamless.configured.WithLabelValues(operator).Set(oneIf(configured))
	m.seamless.held.WithLabelValues(operator).Set(oneIf(held))
}

// Outbox replaces the totals of a shard's outboxes.
func (m *Metrics) Outbox(shard uint32, totals []*edgereelv1.OutboxTotal, now time.Time) {
	s, current := &m.seamless, map[[5]string]bool{}
	for _, t := range totals {
		labels := [5]string{label(shard), t.GetOperator(), t.GetCurrency(), t.GetKind(), t.GetStatus()}
		current[labels] = true
		s.items.WithLabelValues(labels[:]...).Set(float64(t.GetItems()))
		s.amount.WithLabelValues(labels[:]...).Set(float64(t.GetAmountMinor()))
		s.oldest.WithLabelValues(labels[:]...).Set(max(now.Sub(time.UnixMilli(t.GetOldestCreatedAtMs())).Seconds(), 0))
	}
	s.series.mu.Lock()
	defer s.series.mu.Unlock()
	for labels := range s.series.byShard[shard] {
		if !current[labels] {
			s.items.DeleteLabelValues(labels[:]...)
			s.amount.DeleteLabelValues(labels[:]...)
			s.oldest.DeleteLabelValues(labels[:]...)
		}
	}
	s.series.byShard[shard] = current
}
