package telemetry

import (
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// verdictMetrics have a series only on a shard's leader, except for hasLeader and registry.
type verdictMetrics struct {
	tolerance, neededRegions, healthy, hasLeader, registry *prometheus.GaugeVec

	catchUp catchUpMetrics

	mu sync.Mutex
	// voters lists, by shard, the voters that have a series in healthy.
	voters map[uint32][]string
}

// create initializes the metrics and returns them for registration.
func (v *verdictMetrics) create() []prometheus.Collector {
	*v = verdictMetrics{
		tolerance:     gauge("shard_failure_tolerance", "Voters that may fail before the shard stops. Only its leader exports it.", "shard"),
		neededRegions: gauge("shard_needed_regions", "Regions whose loss would stop the shard. It is exported together with shard_failure_tolerance.", "shard"),
		healthy:       gauge("shard_voter_healthy", "1 if the shard's leader finds the voter healthy. It is exported together with shard_failure_tolerance.", "shard", "voter"),
		hasLeader:     gauge("shard_has_leader", "1 if this node's replica knows a leader of the shard.", "shard"),
		registry:      gauge("registry_has_leader", "1 if this voter's replica of the registry knows a leader. It is 0 in an area that is cut off."),
		voters:        map[uint32][]string{},
	}
	return append(v.catchUp.create(), v.tolerance, v.neededRegions, v.healthy, v.hasLeader, v.registry)
}

// ShardHealth sets this node's verdict on a shard, which is nil unless it leads the shard.
func (m *Metrics) ShardHealth(shard uint32, verdict *edgereelv1.GroupHealth) {
	m.verdict.setVoters(shard, verdict.GetVoters())
	if verdict == nil {
		m.verdict.tolerance.DeleteLabelValues(label(shard))
		m.verdict.neededRegions.DeleteLabelValues(label(shard))
		return
	}
	m.verdict.tolerance.WithLabelValues(label(shard)).Set(float64(verdict.GetFailureTolerance()))
	m.verdict.neededRegions.WithLabelValues(label(shard)).Set(float64(len(verdict.GetNeededRegions())))
}

// setVoters deletes only the series of former voters, so that no scrape misses a current one.
func (v *verdictMetrics) setVoters(shard uint32, voters []*edgereelv1.VoterHealth) {
	v.mu.Lock()
	defer v.mu.Unlock()
	names := make([]string, len(voters))
	for i, voter := range voters {
		names[i] = voter.GetNode()
		v.healthy.WithLabelValues(label(shard), names[i]).Set(oneIf(voter.GetProblem() == ""))
		v.catchUp.set(label(shard), names[i], voter.GetCatchUp())
	}
	for _, name := range v.voters[shard] {
		if !slices.Contains(names, name) {
			v.healthy.DeleteLabelValues(label(shard), name)
			v.catchUp.set(label(shard), name, nil)
		}
	}
	v.voters[shard] = names
}

// HasLeader sets whether this node's replica of a shard knows a leader.
func (m *Metrics) HasLeader(shard uint32, known bool) {
	m.verdict.hasLeader.WithLabelValues(label(shard)).Set(oneIf(known))
}

// RegistryHasLeader sets whether this node's replica of the registry knows a leader.
func (m *Metrics) RegistryHasLeader(known bool) {
	m.verdict.registry.WithLabelValues().Set(oneIf(known))
}
