package peers

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport"
)

// MethodTiming is the mesh call with which voters exchange round-trip times and
// heartbeat timeouts (PROTOCOL 21).
const MethodTiming = "timing"

// Settings for measuring and exchanging round-trip times.
const (
	sampleEvery     = time.Second
	exchangeEvery   = 5 * time.Second
	exchangeTimeout = 2 * time.Second
	reportTTL       = time.Minute
	timingFormat    = 1
	clearlyNearer   = 5 * time.Millisecond
)

// timingReport is the message of MethodTiming. It holds the sender's p99 round-trip
// time to each other voter and its current heartbeat timeout in each shard.
type timingReport struct {
	Version     int              `json:"version"`
	RTTMicros   map[string]int64 `json:"rtt_us"`
	HeartbeatUS map[uint32]int64 `json:"heartbeat_us"`
	at          time.Time
}

// TimingConfig holds the dependencies of a Timing.
type TimingConfig struct {
	Config   *config.Config
	Replicas *replica.Set
	RegionOf func(node string) string
	Mesh     *transport.Mesh
	RPC      *transport.RPC
	Store    *storage.Store
	Registry *plain.Group // nil if this node has no replica of it
	Log      *slog.Logger
}

// Timing measures round-trip times to the other voters and adjusts the heartbeat
// timeout of each shard. mu guards the maps. The stored round trip needs no lock,
// because only Run uses it.
type Timing struct {
	TimingConfig
	stored time.Duration

	mu      sync.Mutex
	samples map[string][]time.Duration
	reports map[string]timingReport
}

// NewTiming returns a Timing that starts from the stored round-trip times.
func NewTiming(cfg TimingConfig) *Timing {
	return &Timing{TimingConfig: cfg, stored: startingRoundTrip(cfg.Store.Mark, cfg.Config.Emulation.Delays), samples: map[string][]time.Duration{}, reports: map[string]timingReport{}}
}

// Run samples and exchanges round-trip times until ctx is done.
func (t *Timing) Run(ctx context.Context) {
	tick := time.NewTicker(sampleEvery)
	defer tick.Stop()
	var reported time.Time
	t.apply()
	for round := 0; ; round++ {
		t.sample()
		// A starting node may know nothing about its links, so it asks more often.
		if round < settledRTTSamples || time.Since(reported) >= exchangeEvery {
			reported = time.Now()
			t.exchange(ctx)
			t.apply()
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// otherVoters returns the nodes that share a group with this node.
func (t *Timing) otherVoters() []string {
	var all []string
	for _, r := range t.Replicas.All() {
		all = append(all, r.Group.Voters()...)
	}
	if t.Registry != nil {
		all = append(all, t.Registry.Voters()...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(v string) bool { return v == t.Config.Node })
}

// sample records the transport's current round-trip estimate for each voter.
func (t *Timing) sample() {
	for _, v := range t.otherVoters() {
		rtt, ok := t.Mesh.RTT(v)
		if !ok {
			continue
		}
		t.mu.Lock()
		t.samples[v] = withSample(t.samples[v], rtt)
		t.mu.Unlock()
	}
}

// localReport returns this node's round-trip times and heartbeat timeouts.
func (t *Timing) localReport() timingReport {
	r := timingReport{Version: timingFormat, RTTMicros: map[string]int64{}, HeartbeatUS: map[uint32]int64{}, at: time.Now()}
	t.mu.Lock()
	for v, samples := range t.samples {
		if _, peak := summarize(samples); peak > 0 {
			r.RTTMicros[v] = peak.Microseconds()
		}
	}
	t.mu.Unlock()
	for _, shard := range t.Replicas.All() {
		id := shard.Shard
		r.HeartbeatUS[id] = shard.Group.Heartbeat().Microseconds()
	}
	return r
}

// exchange sends this node's report to the other voters and stores theirs. It also
// keeps the Raft connections open, so that an election does not have to wait for a
// handshake.
func (t *Timing) exchange(ctx context.Context) {
	message, err := json.Marshal(t.localReport())
	if err != nil {
		t.Log.Error("could not encode round-trip times", "error", err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, v := range t.otherVoters() {
		calls.Go(func() {
			if _, err := t.Mesh.Conn(ctx, v, transport.ALPNRaft); err != nil {
				return
			}
			answer, err := t.RPC.Call(ctx, v, MethodTiming, message)
			if err == nil {
				err = t.receive(v, answer)
			}
			if err != nil {
				t.Log.Debug("could not exchange round-trip times", "peer", v, "error", err)
			}
		})
	}
	calls.Wait()
}

func (t *Timing) receive(node string, message []byte) error {
	var r timingReport
	if err := json.Unmarshal(message, &r); err != nil {
		return fmt.Errorf("read the round trips of %s: %w", node, err)
	}
	if r.Version != timingFormat {
		return fmt.Errorf("the round trips of %s have version %d, but this build supports %d", node, r.Version, timingFormat)
	}
	r.at = time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reports[node] = r
	return nil
}

// recentReports returns the reports that have not expired, including this node's.
func (t *Timing) recentReports() map[string]timingReport {
	own := t.localReport()
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.reports, func(_ string, r timingReport) bool { return time.Since(r.at) > reportTTL })
	reports := maps.Clone(t.reports)
	reports[t.Config.Node] = own
	return reports
}

// NearestTo returns the voter that last had the shortest round trip to a node. It returns "" unless
// that voter is clearly nearer than this one, so that noise moves no leader.
func (t *Timing) NearestTo(node string, voters []string) string {
	return nearestTo(node, t.Config.Node, voters, t.recentReports())
}

func nearestTo(node, self string, voters []string, reports map[string]timingReport) (nearest string) {
	limit := reports[self].RTTMicros[node] - clearlyNearer.Microseconds()
	for _, v := range voters {
		if micros := reports[v].RTTMicros[node]; micros > 0 && micros < limit {
			nearest, limit = v, micros
		}
	}
	return nearest
}

// apply adjusts each shard's heartbeat timeout to the round-trip times between its
// voters.
func (t *Timing) apply() {
	reports := t.recentReports()
	rtt := func(a, b string) (time.Duration, bool) {
		// The two nodes measure the round trip between them independently. Use the
		// higher value.
		micros := max(reports[a].RTTMicros[b], reports[b].RTTMicros[a])
		return time.Duration(micros) * time.Microsecond, micros > 0
	}
	var farthest time.Duration
	for _, r := range t.Replicas.All() {
		id := r.Shard
		var voters []consensus.Place
		for _, v := range r.Group.Voters() {
			voters = append(voters, consensus.Place{Node: v, Region: t.RegionOf(v)})
		}
		needed, ok := consensus.FarthestNeeded(voters, rtt)
		if !ok {
			needed = max(needed, t.stored) // this node has just started, or a voter has been down since
		}
		farthest = max(farthest, needed)
		if t.Config.Raft.HeartbeatMS == 0 {
			r.Group.Retime(timingOf(id, consensus.FitHeartbeat(needed), voters, t.Config.Node, reports))
		} else if lease := t.Config.Raft.Lease(); ok && !consensus.FitsLease(lease, needed) {
			t.Log.Error("the lease is too short for the round trip to the voters: leaders will step down; remove raft.heartbeat_ms and raft.lease_ms from node.yaml, or raise them",
				"shard", id, "lease_ms", lease.Milliseconds(), "round_trip_ms", needed.Milliseconds())
		}
	}
	t.retimeRegistry()
	t.persist(farthest)
}

// retimeRegistry fits the registry's timeouts to the typical round trip to its farthest voter.
func (t *Timing) retimeRegistry() {
	if t.Registry == nil || t.Config.Raft.HeartbeatMS != 0 {
		return
	}
	var farthest time.Duration
	for _, v := range t.Registry.Voters() {
		t.mu.Lock()
		typical, _ := summarize(t.samples[v])
		t.mu.Unlock()
		farthest = max(farthest, typical)
	}
	t.Registry.Retime(max(consensus.FitHeartbeat(cmp.Or(farthest, t.stored)), RegistryHeartbeat))
}

// timingOf collects the inputs for choosing a shard's heartbeat timeout. These are the
// timeout that the measured round trips require, and the range of timeouts that the
// other voters use. A voter that has not reported lately is left out, or a lost region would
// shorten the lease just when the quorum is farthest away.
func timingOf(shard uint32, needed time.Duration, voters []consensus.Place, self string, reports map[string]timingReport) consensus.Timing {
	timing := consensus.Timing{Needed: needed, Shortest: needed, Longest: 0}
	for _, v := range voters {
		reported := time.Duration(reports[v.Node].HeartbeatUS[shard]) * time.Microsecond
		if v.Node == self || reported == 0 || time.Since(reports[v.Node].at) > exchangeEvery+exchangeTimeout {
			continue
		}
		timing.Shortest, timing.Longest = min(timing.Shortest, reported), max(timing.Longest, reported)
	}
	return timing
}

// Serve handles MethodTiming.
func (t *Timing) Serve(peer string, message []byte) ([]byte, error) {
	if err := t.receive(peer, message); err != nil {
		return nil, err
	}
	return json.Marshal(t.localReport())
}

// persist writes a round-trip time to disk if it would change the Raft timeouts that
// the node uses after a restart.
func (t *Timing) persist(trip time.Duration) {
	if trip <= 0 || consensus.FitHeartbeat(trip) == consensus.FitHeartbeat(t.stored) {
		return
	}
	if err := t.Store.SetMarks(map[string][]byte{roundTripMark: binary.BigEndian.AppendUint64(nil, uint64(trip))}); err != nil {
		t.Log.Error("could not store the round-trip time for the next start", "error", err)
		return
	}
	t.stored = trip
}
