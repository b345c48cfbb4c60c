package strictraft

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// The library (v1.8.0) assumes that stable storage is never lost. A voter whose disk
// was wiped or restored from a backup can vote twice in a term or forget entries that
// it acknowledged. The guard can be deleted once TestGuard_LostAcknowledgement and
// TestGuard_DoubleVote pass without it.

// MarkStore persists what a node has seen of each voter's progress (see Mark). All
// groups on a node share one store.
type MarkStore interface {
	// Mark returns the value last stored durably under a key.
	Mark(key string) ([]byte, bool)
	// SetMarks stores all values or none and returns when they are durable.
	SetMarks(values map[string][]byte) error
}

// Hello is the message that replicas exchange to detect lost data. It identifies the
// sender's data directory and process start (Life), and reports each member's progress
// as the sender has seen it (Marks).
type Hello struct {
	Node string
	Life Life
	// Founded is true if the replica's log has entries after the initial
	// configuration.
	Founded bool
	Marks   map[string]Mark
	// Voters lists the voters in the newest Raft configuration that the sender knows
	// to be committed. Config is that configuration's log index, or 0 if the sender
	// knows none or runs an older build.
	Voters []string
	Config uint64
	// LastTerm and LastIndex identify the sender's last log entry. Only responses need
	// them, and an older build leaves them 0.
	LastTerm, LastIndex uint64
}

// GuardConfig configures the Guard, which keeps a replica that has lost durable state
// out of its group (PROTOCOL 22). All fields except Logger and Gate are required.
type GuardConfig struct {
	Life  Life
	Store MarkStore
	// Key is the group's key in Store.
	Key string
	// Ask sends hello to Group.Hello on another node and returns the response. If that
	// node's build is too old to support the call, Ask returns an empty Hello and no
	// error. It is called concurrently.
	Ask    func(ctx context.Context, node string, hello Hello) (Hello, error)
	Logger *slog.Logger
	// Gate is shared by the replicas in one data directory.
	Gate *Gate
}

// Guard keeps a replica that has lost durable state out of its group. Every replica
// keeps a Mark for each member: a record of the latest term and log position that it
// has seen in that member's Raft traffic.
//
// A starting replica asks a majority of the voters what they have recorded about it.
// If any record is ahead of its local state, the replica has forgotten a vote or an
// acknowledgement, and is excluded permanently. Otherwise the guard opens, which means
// that the replica may participate. Until then the transport rejects all incoming
// requests and asks for no votes, so the leader sees the replica as down.
//
// A nil *Guard is always open and records nothing.
//
// The run goroutine owns siblingPassed, heard, evidence, founded and latestLog. mu guards progress,
// dirty, greeters and told.
type Guard struct {
	cfg  GuardConfig
	node string
	// founders are the configured voters. joins is true if this replica joins an
	// existing group.
	founders []string
	joins    bool
	log      *slog.Logger
	refuse   func(error)

	raft   atomic.Pointer[raft.Raft]
	opened atomic.Bool
	// wake asks run to persist the members' progress immediately, because a member's
	// term has increased.
	wake chan struct{}
	// staysShut keeps this replica from ever participating. It is set before start is
	// called.
	staysShut bool
	// greeted is signaled when a node sends a Hello. That node is evidently up, so the
	// guard may poll it without waiting for the retry backoff.
	greeted chan struct{}
	// siblingPassed ends one backoff early, because the gate is waiting for this replica.
	siblingPassed <-chan struct{}
	ctx           context.Context
	cancel        context.CancelFunc
	wg            sync.WaitGroup

	// persisting is a lock that orders writes to the store. Waiting for a mutex would stop
	// virtual time.
	persisting chan struct{}

	mu       sync.Mutex
	progress progressTable
	dirty    bool
	// greeters lists the nodes that have sent a Hello while this replica waits to
	// participate. newPeerGreeted clears it.
	greeters []string
	// told is the newest configuration reported by another replica.
	told struct {
		config uint64
		voters []string
	}

	heard    map[string]bool
	evidence map[string]Mark
	founded  bool
	// latestLog is the latest log position of any voter that has responded.
	latestLog logPosition
}

// newGuard creates a Guard and loads the members' recorded progress from cfg.Store. If
// this replica turns out to have lost state, refuse is called once with the reason,
// from a background goroutine.
func newGuard(cfg GuardConfig, c *Config, refuse func(error)) (*Guard, error) {
	if cfg.Life.Folder == "" || cfg.Store == nil || cfg.Key == "" || cfg.Ask == nil {
		return nil, errors.New("a guard needs Life, Store, Key and Ask")
	}
	stored, _ := cfg.Store.Mark(cfg.Key)
	t, err := decodeTable(stored)
	if err != nil {
		return nil, err
	}
	g := &Guard{
		cfg: cfg, node: c.Node, founders: c.Voters, joins: c.Join, log: cfg.Logger, refuse: refuse,
		wake: make(chan struct{}, 1), greeted: make(chan struct{}, 1), persisting: make(chan struct{}, 1), progress: t,
		heard: map[string]bool{}, evidence: map[string]Mark{},
	}
	if cfg.Gate != nil {
		g.siblingPassed = cfg.Gate.firstPass
	}
	if g.log == nil {
		g.log = slog.New(slog.DiscardHandler)
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	return g, nil
}

// start begins polling the voters, and is called once Raft is running. It first reads
// the membership from the newest snapshot, because Raft does not report a
// configuration that it restored from a snapshot.
func (g *Guard) start(r *raft.Raft, snaps raft.SnapshotStore) {
	g.raft.Store(r)
	g.ConfiguredBySnapshot(snaps)
	if g.staysShut {
		return
	}
	if !g.joins || r.LastIndex() > 0 { // an empty replica that joins is never rejected
		g.cfg.Gate.enter(g)
	}
	g.wg.Go(g.run)
}

// StayShut keeps this replica from ever voting or accepting entries. Call it before
// Transport.Start.
func (g *Guard) StayShut() {
	if g != nil {
		g.staysShut = true
	}
}

// Open reports whether this replica has confirmed with a majority that it lost no
// state, and so may vote and accept entries.
func (g *Guard) Open() bool { return g == nil || g.opened.Load() }

// admit reports whether an incoming request may reach Raft. If not, it responds with
// an error.
func (g *Guard) admit(rpc raft.RPC) bool {
	if !g.opened.Load() {
		g.turnAway(rpc, errShut)
		return false
	}
	if g.fromDeposedLeader(rpc) {
		g.turnAway(rpc, errDeposedLeader)
		return false
	}
	g.overhear(rpc)
	return true
}

// turnAway rejects a request, after draining its snapshot data if it has any.
func (g *Guard) turnAway(rpc raft.RPC, reason error) {
	if rpc.Reader == nil {
		rpc.Respond(nil, reason)
		return
	}
	g.wg.Go(func() {
		_, _ = io.Copy(io.Discard, rpc.Reader)
		rpc.Respond(nil, reason)
	})
}

// overhear records what an incoming request proves about its sender's durable state. A
// leader has persisted the entries that it reports as committed, and a candidate has
// persisted its term.
func (g *Guard) overhear(rpc raft.RPC) {
	header, ok := rpc.Command.(raft.WithRPCHeader)
	if !ok {
		return
	}
	name := string(header.GetRPCHeader().ID)
	switch c := rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		g.recordProgress(name, c.Term, logPosition{})
	case *raft.AppendEntriesRequest:
		g.recordProgress(name, c.Term, committed(c))
	case *raft.InstallSnapshotRequest:
		g.recordProgress(name, c.Term, logPosition{c.LastLogTerm, c.LastLogIndex})
	}
}

// committed returns the last committed entry whose term and index appear in a request.
func committed(c *raft.AppendEntriesRequest) logPosition {
	best := logPosition{}
	if c.PrevLogEntry <= c.LeaderCommitIndex {
		best = logPosition{c.PrevLogTerm, c.PrevLogEntry}
	}
	for _, e := range c.Entries {
		if e.Index <= c.LeaderCommitIndex {
			best = logPosition{e.Term, e.Index}
		}
	}
	return best
}

// recordProgress notes a member's term and log position. If the term has increased, it
// wakes Guard.run to persist the change in the background.
func (g *Guard) recordProgress(name string, term uint64, last logPosition) {
	g.mu.Lock()
	before, after, news := g.progress.change(name, func(m Mark) Mark { return m.advancedTo(term, last) })
	g.dirty = g.dirty || news
	g.mu.Unlock()
	if after.Term > before.Term {
		select {
		case g.wake <- struct{}{}:
		default:
		}
	}
}

// answered records the term and log position that a voter's AppendEntries response
// proves to be durable. If the request had no entries, only the term is recorded,
// because the voter then responds without waiting for its log to be synced.
func (g *Guard) answered(id raft.ServerID, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	last := logPosition{}
	if n := len(args.Entries); n > 0 && resp.Success {
		last = logPosition{args.Entries[n-1].Term, args.Entries[n-1].Index}
	}
	g.recordProgress(string(id), resp.Term, last)
}

// Configured records a committed configuration.
func (g *Guard) Configured(index uint64, servers []raft.Server) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.dirty = g.progress.configure(index, servers) || g.dirty
}

func (g *Guard) ConfiguredBySnapshot(snaps raft.SnapshotStore) {
	if g == nil {
		return
	}
	if list, err := snaps.List(); err == nil && len(list) > 0 {
		g.Configured(list[0].ConfigurationIndex, list[0].Configuration.Servers)
	}
}

// Hello merges another replica's Hello and returns this replica's own.
func (g *Guard) Hello(from Hello) Hello {
	if g == nil {
		return Hello{}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	answer := g.helloLocked()
	g.learnLocked(from)
	if !g.opened.Load() && !slices.Contains(g.greeters, from.Node) {
		g.greeters = append(g.greeters, from.Node)
		select {
		case g.greeted <- struct{}{}:
		default:
		}
	}
	return answer
}

func (g *Guard) helloLocked() Hello {
	_, last := g.own()
	return Hello{
		Node: g.node, Life: g.cfg.Life, Founded: last.index > founding, Marks: maps.Clone(g.progress.Marks),
		Voters: g.progress.Voters, Config: g.progress.Config, LastTerm: last.term, LastIndex: last.index,
	}
}

// learnLocked merges the members' progress, as reported in another replica's Hello,
// into the local table. From the record about this replica it copies only Since, the
// index at which this replica joined. The other fields of that record are for judge to
// compare with the local state.
func (g *Guard) learnLocked(from Hello) {
	if len(from.Voters) > 0 && from.Config > g.told.config {
		g.told.config, g.told.voters = from.Config, from.Voters
	}
	_, _, met := g.progress.change(from.Node, func(m Mark) Mark { return m.withLife(from.Life) })
	others := maps.Clone(from.Marks)
	mine, said := others[g.node]
	delete(others, g.node)
	g.dirty = g.progress.learn(others) || met || g.dirty
	if said {
		_, _, news := g.progress.change(g.node, func(m Mark) Mark { m.Since = max(m.Since, mine.Since); return m })
		g.dirty = g.dirty || news
	}
}

// founding is the index of a group's first configuration.
const founding = 1

func (g *Guard) own() (term uint64, last logPosition) { return positionOf(g.raft.Load()) }

// positionOf returns a replica's term and last log position. It uses the snapshot's
// position if that is later, because after installing a snapshot hashicorp/raft may
// still report the end of the log that it deleted.
func positionOf(r *raft.Raft) (term uint64, last logPosition) {
	stats := r.Stats()
	last = logPosition{number(stats, "last_log_term"), number(stats, "last_log_index")}
	if snapshot := (logPosition{number(stats, "last_snapshot_term"), number(stats, "last_snapshot_index")}); last.before(snapshot) {
		last = snapshot
	}
	return number(stats, "term"), last
}

// number returns a numeric value from the result of raft.Raft.Stats.
func number(stats map[string]string, key string) uint64 {
	n, _ := strconv.ParseUint(stats[key], 10, 64)
	return n
}

// others returns the other voters, and reports whether this replica is a voter.
func (g *Guard) others() (others []string, votes bool) {
	voters := VotersOf(g.raft.Load())
	if len(voters) == 0 {
		voters = g.presumed()
	} else {
		voters = g.newest(voters)
		votes = slices.Contains(voters, g.node)
	}
	return slices.DeleteFunc(slices.Clone(voters), func(v string) bool { return v == g.node }), votes
}

// newest returns the voters of this replica's configuration, unless a peer has reported a
// committed one beyond the end of this replica's log. The shard may have moved since, so
// that the earlier voters no longer have replicas that could respond.
func (g *Guard) newest(own []string) []string {
	last := g.raft.Load().LastIndex()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.told.config > last {
		return g.told.voters
	}
	return own
}

// presumed returns the voters to poll while a joining replica has no Raft
// configuration. It prefers the list reported by peers, because some configured voters
// may have been removed.
func (g *Guard) presumed() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.told.voters) > 0 {
		return g.told.voters
	}
	return g.founders
}

// VotersOf returns the voters in Raft's latest configuration. That configuration may
// be uncommitted, but Raft already uses it to compute quorums.
func VotersOf(r *raft.Raft) []string {
	var voters []string
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, string(s.ID))
		}
	}
	return voters
}
