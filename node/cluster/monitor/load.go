package monitor

import (
	"math"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// loadSamples is the number of earlier samples over which a rate is averaged.
const loadSamples = 5

type sample struct {
	at  time.Time
	seq uint64
}

// Load returns the last measurement of a local replica, or nil. Callers must not modify it.
func (m *Monitor) Load(shard uint32) *edgereelv1.ShardLoad {
	if loads := m.loads.Load(); loads != nil {
		return (*loads)[shard]
	}
	return nil
}

// measureLoad adds a sample for each replica, and drops the metrics of closed ones.
func (m *Monitor) measureLoad(samples map[uint32][]sample) {
	loads := map[uint32]*edgereelv1.ShardLoad{}
	for _, r := range m.Replicas.All() {
		st, earlier := r.Group.Status(), samples[r.Shard]
		now := sample{time.Now(), st.Head.Seq}
		load := &edgereelv1.ShardLoad{Wallets: uint64(st.Head.Wallets), JournalBytes: uint64(r.Journal.Bytes())}
		if len(earlier) > 0 && now.seq > earlier[0].seq && now.at.After(earlier[0].at) {
			load.OperationsPerSecond = uint32(math.Round(float64(now.seq-earlier[0].seq) / now.at.Sub(earlier[0].at).Seconds()))
		}
		loads[r.Shard], samples[r.Shard] = load, nil
		if m.Ready(r.Shard) == nil { // otherwise loading a snapshot would count as operations
			samples[r.Shard] = append(earlier[max(0, len(earlier)+1-loadSamples):], now)
		}
	}
	m.loads.Store(&loads)
	for shard := range samples {
		// The key stays, because a replica can still set a metric while it closes.
		if m.Replicas.Get(shard) == nil {
			samples[shard] = nil
			m.Metrics.ForgetReplica(shard)
		}
	}
}
