package telemetry

import "github.com/prometheus/client_golang/prometheus"

// sweepMetrics describe the leader's search for expired sessions and abandoned rounds.
type sweepMetrics struct {
	sessions, rounds, passes *prometheus.CounterVec
	stuck                    *prometheus.GaugeVec
}

// create initializes the metrics and returns them for registration.
func (s *sweepMetrics) create() []prometheus.Collector {
	*s = sweepMetrics{
		sessions: counter("sweep_sessions_total", "Expired sessions that this leader's sweep closed.", "shard"),
		rounds:   counter("sweep_rounds_total", "Abandoned rounds that this leader's sweep played out.", "shard"),
		passes:   counter("sweep_passes_total", "Times that this leader's sweep reached the shard's last wallet.", "shard"),
		stuck:    gauge("sweep_stuck_sessions", "Overdue sessions that the sweep cannot end; the log names each one. 0 on a follower.", "shard"),
	}
	return []prometheus.Collector{s.sessions, s.rounds, s.passes, s.stuck}
}

// SessionExpired counts a session that the sweep closed.
func (m *Metrics) SessionExpired(shard uint32) { m.sweep.sessions.WithLabelValues(label(shard)).Inc() }

// RoundPlayedOut counts a round that the sweep finished.
func (m *Metrics) RoundPlayedOut(shard uint32) { m.sweep.rounds.WithLabelValues(label(shard)).Inc() }

// SweepPassed counts a pass of the sweep.
func (m *Metrics) SweepPassed(shard uint32) { m.sweep.passes.WithLabelValues(label(shard)).Inc() }

// SweepStuck sets the number of sessions that the sweep cannot end.
func (m *Metrics) SweepStuck(shard uint32, sessions int) {
	m.sweep.stuck.WithLabelValues(label(shard)).Set(float64(sessions))
}
