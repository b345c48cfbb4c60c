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

// The library (v1.8.0) trusts every disk. A voter that lost its own, or got an older copy
// back, votes and acknowledges once more, and differently. This may go once
// TestGuard_LostAcknowledgement and TestGuard_DoubleVote pass without it.

// MarkStore keeps marks. A store of the node serves all its groups.
type MarkStore interface {
	// Mark gives the value last stored durably under a key.
	Mark(key string) ([]byte, bool)
	// SetMarks stores all values or none and returns when they are durable.
	SetMarks(values map[string][]byte) error
}

// Hello is what two replicas of a group tell each other: who they are, and what
// they remember of the members.
type Hello struct {
	Node string
	Life Life
	// Founded says that the replica's log holds more than the founding.
	Founded bool
	Marks   map[string]Mark
	// Voters are those of the newest configuration that the replica knows to be
	// committed, Config is the index of it; 0 for none, or an older build.
	Voters []string
	Config uint64
}

// GuardConfig is what a group needs to keep PROTOCOL 22. All fields are
// required but Logger.
type GuardConfig struct {
	Life  Life
	Store MarkStore
	// Key is the group's own in the store.
	Key string
	// Ask brings this replica's hello to the replica of another node, whose
	// Group.Hello answers it. Of a node whose build knows no marks it gives an
	// empty answer and no error. Called from several goroutines.
	Ask    func(ctx context.Context, node string, hello Hello) (Hello, error)
	Logger *slog.Logger
}

// Guard lets a replica take part only after a majority of the voters has told
// what it remembers of it, and keeps it out for good where anyone remembers
// more than it has: it voted or acknowledged something that is gone, and could
// do so again differently.
//
// The transport asks it about every call. Until it opens, those of others are
// refused and no vote is asked for; a leader takes the replica for one that is
// down. It keeps the marks of the others, exact in memory, from what the transport
// tells it.
//
// A nil guard lets every replica take part and knows nothing.
//
// The goroutine of run owns heard, evidence and founded. mu guards progress, dirty, greeters
// and told.
type Guard struct {
	cfg  GuardConfig
	node string
	// founders are the configured voters; joins says that this replica was not
	// founded with them.
	founders []string
	joins    bool
	log      *slog.Logger
	refuse   func(error)

	raft   atomic.Pointer[raft.Raft]
	opened atomic.Bool
	// wake asks run to store the marks now: a term changed.
	wake chan struct{}
	// staysShut is set before start.
	staysShut bool
	// greeted tells a guard that waits to ask again that there are greeters.
	greeted chan struct{}
	ctx     context.Context
	cancel  context.CancelFunc
	wg      sync.WaitGroup

	mu       sync.Mutex
	progress progressTable
	dirty    bool
	// greeters have said hello since a shut guard last looked.
	greeters []string
	// told is the newest configuration that another replica named.
	told struct {
		config uint64
		voters []string
	}

	heard    map[string]bool
	evidence map[string]Mark
	founded  bool
}

// newGuard reads what this node remembers. refuse is called at most once, from a
// goroutine of the guard, with why this replica may not take part.
func newGuard(cfg GuardConfig, c *Config, refuse func(error)) (*Guard, error) {
	if cfg.Life.Folder == "" || cfg.Store == nil || cfg.Key == "" || cfg.Ask == nil {
		return nil, errors.New("a guard needs a life, a store, a key and a way to ask")
	}
	stored, _ := cfg.Store.Mark(cfg.Key)
	t, err := decodeTable(stored)
	if err != nil {
		return nil, err
	}
	g := &Guard{
		cfg: cfg, node: c.Node, founders: c.Voters, joins: c.Join, log: cfg.Logger, refuse: refuse,
		wake: make(chan struct{}, 1), greeted: make(chan struct{}, 1), progress: t,
		heard: map[string]bool{}, evidence: map[string]Mark{},
	}
	if g.log == nil {
		g.log = slog.New(slog.DiscardHandler)
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	return g, nil
}

// start begins once raft runs. Raft says nothing of the configuration that a
// snapshot brings.
func (g *Guard) start(r *raft.Raft, snaps raft.SnapshotStore) {
	g.raft.Store(r)
	g.ConfiguredBySnapshot(snaps)
	if !g.staysShut {
		g.wg.Go(g.run)
	}
}

// StayShut keeps this replica from ever taking part. It is called before the transport starts.
func (g *Guard) StayShut() {
	if g != nil {
		g.staysShut = true
	}
}

// Open says whether this replica takes part: a majority has told what it remembers of it.
func (g *Guard) Open() bool { return g == nil || g.opened.Load() }

// admit says whether a call of another reaches raft. Where not, it is answered.
func (g *Guard) admit(rpc raft.RPC) bool {
	if !g.opened.Load() {
		g.turnAway(rpc)
		return false
	}
	g.overhear(rpc)
	return true
}

// turnAway refuses a call; the bytes of a snapshot have to be read first.
func (g *Guard) turnAway(rpc raft.RPC) {
	if rpc.Reader == nil {
		rpc.Respond(nil, errShut)
		return
	}
	g.wg.Go(func() {
		_, _ = io.Copy(io.Discard, rpc.Reader)
		rpc.Respond(nil, errShut)
	})
}

// overhear records what a caller shows of itself. A leader has, durable, what it
// calls committed; a candidate has its term.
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

// committed is the furthest entry that a request both names and calls committed.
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

// recordProgress notes a member's term and log position. A new term is stored at once.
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

// answered records what a voter's answer to entries proves: an empty request may
// be answered before what came earlier is durable.
func (g *Guard) answered(id raft.ServerID, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	last := logPosition{}
	if n := len(args.Entries); n > 0 && resp.Success {
		last = logPosition{args.Entries[n-1].Term, args.Entries[n-1].Index}
	}
	g.recordProgress(string(id), resp.Term, last)
}

// Configured takes in a committed configuration.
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

// Hello answers another replica's: what is remembered of it, and who this is.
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
		Voters: g.progress.Voters, Config: g.progress.Config,
	}
}

// learnLocked takes in another replica's hello. What it says of this one is
// judged elsewhere; here only the membership counts.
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

// own is how far this replica is: its term and the end of its log, or that of its
// snapshot after an installation, when the library may still count the log it removed.
func (g *Guard) own() (term uint64, last logPosition) {
	stats := g.raft.Load().Stats()
	last = logPosition{number(stats, "last_log_term"), number(stats, "last_log_index")}
	if snapshot := (logPosition{number(stats, "last_snapshot_term"), number(stats, "last_snapshot_index")}); last.before(snapshot) {
		last = snapshot
	}
	return number(stats, "term"), last
}

// number reads one of the library's statistics.
func number(stats map[string]string, key string) uint64 {
	n, _ := strconv.ParseUint(stats[key], 10, 64)
	return n
}

// others lists the voters to hear, and says whether this replica is one.
func (g *Guard) others() (others []string, votes bool) {
	voters := VotersOf(g.raft.Load())
	if len(voters) == 0 {
		voters = g.presumed()
	} else {
		votes = slices.Contains(voters, g.node)
	}
	return slices.DeleteFunc(slices.Clone(voters), func(v string) bool { return v == g.node }), votes
}

// presumed are the voters while raft knows none, which is so where a replica joins. Of the
// founders some may have left for good, so it goes by what the others say.
func (g *Guard) presumed() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.told.voters) > 0 {
		return g.told.voters
	}
	return g.founders
}

// VotersOf lists the voters of raft's latest configuration, which may not be
// committed yet: raft itself counts majorities by it.
func VotersOf(r *raft.Raft) []string {
	var voters []string
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, string(s.ID))
		}
	}
	return voters
}
