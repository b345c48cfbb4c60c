package node

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport"
)

// methodTiming is the mesh call by which voters keep their timers (PROTOCOL 21).
const methodTiming = "timing"

// Times of measuring round trips.
const (
	sampleEvery = time.Second
	tellEvery   = 5 * time.Second
	tellTimeout = 2 * time.Second
	// rttSamples are those of five minutes: timers that forget a busy moment sooner
	// lose the leader in the next one.
	rttSamples   = 300
	rttLeast     = 10
	rowLife      = time.Minute
	timingFormat = 1
)

// row is what one voter tells the others: the p99 round trip to each of them,
// and its present heartbeat timeout in each shard.
type row struct {
	Version     int              `json:"version"`
	RTTMicros   map[string]int64 `json:"rtt_us"`
	HeartbeatUS map[uint32]int64 `json:"heartbeat_us"`
	at          time.Time
}

// timing measures round trips and tells the groups' timers. mu guards the maps;
// kept belongs to its goroutine.
type timing struct {
	cfg      *config.Config
	replicas map[uint32]*replica
	mesh     *transport.Mesh
	rpc      *transport.RPC
	store    *storage.Store
	// timers are those that a start would choose now.
	timers func() consensus.Timers
	now    func() time.Time
	log    *slog.Logger
	kept   roundTrips

	mu      sync.Mutex
	samples map[string][]time.Duration
	rows    map[string]row
}

func (n *Node) startTiming() {
	n.timing = &timing{
		cfg: &n.cfg, replicas: n.replicas, mesh: n.mesh, rpc: n.rpc, store: n.store, timers: n.timers, now: n.now, log: n.log,
		kept: n.measured(), samples: map[string][]time.Duration{}, rows: map[string]row{},
	}
	groups := make([]*consensus.Group, 0, len(n.replicas))
	for _, r := range n.replicas {
		groups = append(groups, r.group)
	}
	n.groups.Store(&groups)
	if len(groups) > 0 {
		n.wg.Go(func() { n.timing.run(n.ctx) })
		n.runUntilClose("disk watchdog", func(ctx context.Context) { // it ends before the shards are closed
			consensus.Watch(ctx, consensus.WatchdogConfig{Lag: n.store.Lag, Groups: groups, Logger: n.log, OnFatal: n.fatal})
		})
	}
}

func (t *timing) run(ctx context.Context) {
	tick := time.NewTicker(sampleEvery)
	defer tick.Stop()
	told := time.Now()
	for {
		t.sample()
		if time.Since(told) >= tellEvery {
			told = time.Now()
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

// others are the voters this node shares a shard with.
func (t *timing) others() []string {
	var all []string
	for _, r := range t.replicas {
		all = append(all, r.group.Voters()...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(v string) bool { return v == t.cfg.Node })
}

// sample takes the connections' own figures.
func (t *timing) sample() {
	for _, v := range t.others() {
		rtt, ok := t.mesh.RTT(v)
		if !ok {
			continue
		}
		t.mu.Lock()
		t.samples[v] = append(t.samples[v], rtt)
		if over := len(t.samples[v]) - rttSamples; over > 0 {
			t.samples[v] = t.samples[v][over:]
		}
		t.mu.Unlock()
	}
}

// own is this node's row.
func (t *timing) own() row {
	r := row{Version: timingFormat, RTTMicros: map[string]int64{}, HeartbeatUS: map[uint32]int64{}, at: time.Now()}
	t.mu.Lock()
	for v, samples := range t.samples {
		// The first of a connection are those of its handshake.
		if len(samples) >= rttLeast {
			sorted := slices.Sorted(slices.Values(samples))
			r.RTTMicros[v] = sorted[len(sorted)*99/100].Microseconds()
		}
	}
	t.mu.Unlock()
	for id, replica := range t.replicas {
		r.HeartbeatUS[id] = replica.group.Heartbeat().Microseconds()
	}
	return r
}

// exchange tells the other voters this node's row and learns theirs. It also
// keeps the connections open that an election needs at once.
func (t *timing) exchange(ctx context.Context) {
	message, err := json.Marshal(t.own())
	if err != nil {
		t.log.Error("round trips not told", "error", err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, tellTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, v := range t.others() {
		calls.Go(func() {
			if _, err := t.mesh.Conn(ctx, v, transport.ALPNRaft); err != nil {
				return
			}
			answer, err := t.rpc.Call(ctx, v, methodTiming, message)
			if err == nil {
				err = t.learn(v, answer)
			}
			if err != nil {
				t.log.Debug("round trips not exchanged", "peer", v, "error", err)
			}
		})
	}
	calls.Wait()
}

func (t *timing) learn(node string, message []byte) error {
	var r row
	if err := json.Unmarshal(message, &r); err != nil {
		return fmt.Errorf("read the round trips of %s: %w", node, err)
	}
	if r.Version != timingFormat {
		return fmt.Errorf("the round trips of %s have version %d, this build knows %d", node, r.Version, timingFormat)
	}
	r.at = time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows[node] = r
	return nil
}

// known gives the rows that are not too old, this node's among them.
func (t *timing) known() map[string]row {
	own := t.own()
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.rows, func(_ string, r row) bool { return time.Since(r.at) > rowLife })
	rows := maps.Clone(t.rows)
	rows[t.cfg.Node] = own
	return rows
}

// apply gives every shard the timers that its voters' round trips ask for.
func (t *timing) apply() {
	rows := t.known()
	rtt := func(a, b string) (time.Duration, bool) {
		// Either end may have measured it, at worse moments of its own.
		micros := max(rows[a].RTTMicros[b], rows[b].RTTMicros[a])
		return time.Duration(micros) * time.Microsecond, micros > 0
	}
	var farthest time.Duration
	for id, r := range t.replicas {
		var voters []consensus.Place
		for _, v := range r.group.Voters() {
			p, _ := t.cfg.Peer(v)
			voters = append(voters, consensus.Place{Node: v, Region: p.Region})
		}
		needed, ok := consensus.FarthestNeeded(voters, rtt)
		if !ok {
			continue
		}
		farthest = max(farthest, needed)
		if lease := t.timers().Lease; !consensus.FitsLease(lease, needed) {
			t.log.Error("the lease is too short for the round trip to the voters: leaders will step down; restart this node, or set raft.lease_ms",
				"shard", id, "lease_ms", lease.Milliseconds(), "round_trip_ms", needed.Milliseconds())
		}
		if t.cfg.Raft.HeartbeatMS != 0 {
			continue
		}
		r.group.Retime(timingOf(id, consensus.FitHeartbeat(needed), voters, t.cfg.Node, rows))
	}
	t.keep(farthest)
}

// timingOf collects the other voters' timeouts. One that told none may have just
// started with the shortest.
func timingOf(shard uint32, needed time.Duration, voters []consensus.Place, self string, rows map[string]row) consensus.Timing {
	timing := consensus.Timing{Needed: needed, Shortest: needed, Longest: 0}
	for _, v := range voters {
		if v.Node == self {
			continue
		}
		told := time.Duration(rows[v.Node].HeartbeatUS[shard]) * time.Microsecond
		timing.Shortest, timing.Longest = min(timing.Shortest, told), max(timing.Longest, told)
	}
	return timing
}

func (t *timing) serve(peer string, message []byte) ([]byte, error) {
	if err := t.learn(peer, message); err != nil {
		return nil, err
	}
	return json.Marshal(t.own())
}
