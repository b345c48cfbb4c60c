package telemetry

import "github.com/prometheus/client_golang/prometheus"

// keyMetrics describe the idempotency keys of the local replicas.
type keyMetrics struct{ count, failing *prometheus.GaugeVec }

// create initializes the metrics and returns them for registration.
func (k *keyMetrics) create() []prometheus.Collector {
	k.count = gauge("idempotency_keys", "Transaction ids and other idempotency keys that the replica keeps. The place is `memory` or `files`.", "shard", "place")
	k.failing = gauge("key_files_failing", "1 if the replica lacks a file of idempotency keys, or cannot index it.", "shard")
	return []prometheus.Collector{k.count, k.failing}
}

// IdempotencyKeys sets the numbers of a replica's keys, and the state of its key files.
func (m *Metrics) IdempotencyKeys(shard uint32, inMemory, inFiles uint64, failing bool) {
	m.idempotency.count.WithLabelValues(label(shard), "memory").Set(float64(inMemory))
	m.idempotency.count.WithLabelValues(label(shard), "files").Set(float64(inFiles))
	m.idempotency.failing.WithLabelValues(label(shard)).Set(oneIf(failing))
}
