package consensus

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/internal/wait"
)

// Witness is what a replica needs to find out that its leader's process has
// ended, faster than by waiting. Its methods are called from several goroutines.
type Witness interface {
	// Gone is when this node last had evidence, from the connections between
	// voters alone, that another node's process had ended; zero for never.
	Gone(node string) time.Time
	// Testify brings a question to a node's replica of the shard and returns
	// what Group.Testify answers there.
	Testify(ctx context.Context, node string, shard uint32, question []byte) ([]byte, error)
}

// injector is a transport that hands its own replica a request as if it had
// come from another one. A transport without it gives no hints.
type injector interface {
	Inject(ctx context.Context, rpc raft.RPC) error
}

// testimonyVersion is that of questions and testimonies.
const testimonyVersion = 1

// Kinds of questions.
const (
	// askEnd asks the leader itself whether it leads, another voter what it
	// knows of the leader's end.
	askEnd = 1
	// askDisk is a leader's question whether another voter could take over.
	askDisk = 2
	// askSilence asks another voter whether it, too, has heard nothing of the
	// leader for a whole timeout.
	askSilence = 3
)

// question asks a replica about a leader.
type question struct {
	kind   byte
	leader string
	term   uint64
}

// testimony is a replica's answer.
type testimony struct {
	term    uint64
	leading bool
	// gone says that this replica too has evidence of the leader's end.
	gone bool
	// slow says that its disk was slow lately, or that it is replaying.
	slow bool
	// replaying says that it has much of its log to apply before it could answer anybody.
	replaying bool
	// leaving says that it is about to stop, or is not eligible to lead.
	leaving bool
	// silent says that it has heard nothing of the leader for a whole timeout.
	silent              bool
	lastTerm, lastIndex uint64
}

func (q question) encode() []byte {
	b := binary.BigEndian.AppendUint64([]byte{testimonyVersion, q.kind}, q.term)
	return append(b, q.leader...)
}

func decodeQuestion(b []byte) (q question, err error) {
	if len(b) < 10 {
		return q, errors.New("the question is cut off")
	}
	if b[0] != testimonyVersion {
		return q, fmt.Errorf("the question has version %d, this build knows %d", b[0], testimonyVersion)
	}
	if b[1] < askEnd || b[1] > askSilence {
		return q, fmt.Errorf("the question has kind %d, this build knows %d to %d", b[1], askEnd, askSilence)
	}
	return question{kind: b[1], term: binary.BigEndian.Uint64(b[2:]), leader: string(b[10:])}, nil
}

func (t testimony) encode() []byte {
	var flags byte
	if t.leading {
		flags |= 1
	}
	if t.gone {
		flags |= 2
	}
	if t.slow {
		flags |= 4
	}
	if t.leaving {
		flags |= 8
	}
	if t.silent {
		flags |= 16
	}
	if t.replaying {
		flags |= 32
	}
	b := binary.BigEndian.AppendUint64([]byte{testimonyVersion, flags}, t.term)
	b = binary.BigEndian.AppendUint64(b, t.lastTerm)
	return binary.BigEndian.AppendUint64(b, t.lastIndex)
}

func decodeTestimony(b []byte) (t testimony, err error) {
	if len(b) > 0 && b[0] != testimonyVersion {
		return t, fmt.Errorf("the testimony has version %d, this build knows %d", b[0], testimonyVersion)
	}
	if len(b) != 26 {
		return t, fmt.Errorf("the testimony has %d bytes", len(b))
	}
	return testimony{
		leading: b[1]&1 != 0, gone: b[1]&2 != 0, slow: b[1]&4 != 0, leaving: b[1]&8 != 0, silent: b[1]&16 != 0, replaying: b[1]&32 != 0,
		term: binary.BigEndian.Uint64(b[2:]), lastTerm: binary.BigEndian.Uint64(b[10:]), lastIndex: binary.BigEndian.Uint64(b[18:]),
	}, nil
}

// sight is what a follower sees of its leader at one moment.
type sight struct {
	leader  string
	term    uint64
	contact time.Time
}

// sees gives what this replica sees of its leader, false where it follows none.
func (g *Group) sees() (sight, bool) {
	s := sight{leader: g.Leader(), term: g.raft.CurrentTerm()}
	s.contact = g.transport.Contact(s.leader, s.term)
	return s, g.raft.State() == raft.Follower && s.leader != "" && s.leader != g.cfg.Node
}

// still says that nothing was heard of the leader since, and nothing changed.
func (g *Group) still(s sight) bool {
	now, follows := g.sees()
	return follows && now.leader == s.leader && now.term == s.term && now.contact.Equal(s.contact)
}

// Testify answers another replica's question, asked through Witness. Whoever is
// asked about a leader that it too follows looks for evidence of its own first:
// nobody repeats what others say.
func (g *Group) Testify(ctx context.Context, asked []byte) ([]byte, error) {
	q, err := decodeQuestion(asked)
	if err != nil {
		return nil, fmt.Errorf("shard %d: %w", g.cfg.Shard, err)
	}
	s, follows := g.sees()
	t := testimony{term: s.term, leading: g.isRaftLeader(), slow: g.slow(), leaving: g.isDraining() || !g.transport.Eligible()}
	same := follows && s.leader == q.leader && s.term == q.term
	switch {
	case q.kind == askDisk:
		t.replaying = g.applied()+strictraft.NearEntries < g.raft.LastIndex()
		t.slow = t.slow || !g.writes() || t.replaying
	case q.kind == askSilence:
		// One that looks for a leader itself has given this one up.
		t.silent = same && g.outwaits(ctx, s) || !t.leading && s.leader == "" && s.term == q.term
	case same:
		// The questioner may not be the one to stand.
		g.Suspect(q.leader)
		ctx, cancel := context.WithTimeout(ctx, g.heartbeat())
		defer cancel()
		t.gone = g.ended(ctx, s) && g.still(s)
	}
	t.lastTerm, t.lastIndex = g.lastEntry()
	return t.encode(), nil
}

func (g *Group) isDraining() bool {
	select {
	case <-g.draining:
		return true
	default:
		return false
	}
}

// applied is the index that the state has reached. Raft's own counts entries that still wait
// for the machine.
func (g *Group) applied() uint64 {
	var snapshot uint64
	_, _ = fmt.Sscan(g.raft.Stats()["last_snapshot_index"], &snapshot)
	return max(snapshot, g.machine.appliedIndex.Load())
}

// lastEntry tells the term and index of the end of the log.
func (g *Group) lastEntry() (term, index uint64) {
	index = g.raft.LastIndex()
	var l raft.Log
	if err := g.cfg.Logs.GetLog(index, &l); err == nil {
		return l.Term, index
	}
	// The log ends with a snapshot.
	_, _ = fmt.Sscan(g.raft.Stats()["last_snapshot_term"], &term)
	return term, index
}

// evidenceEvery is how often a probe under way looks for evidence.
const evidenceEvery = 2 * time.Millisecond

// ended asks a leader whether it leads, and returns true where the question
// met evidence that its process has ended, or the answer that it leads no more:
// a leader of a term that has stopped leading never leads that term again. An
// answer that it leads, or none, is no evidence.
//
// What others say of it, ICMP above all, can be forged, and then it is there
// before the answer. So it counts only once the leader has been silent for
// longer than one that is well ever is, and still has not answered.
func (g *Group) ended(ctx context.Context, s sight) bool {
	if g.cfg.Witness == nil {
		return false
	}
	ctx, cancel := context.WithCancel(ctx)
	var questions sync.WaitGroup
	defer questions.Wait()
	defer cancel()
	asked := time.Now()
	found := func() bool {
		return g.cfg.Witness.Gone(s.leader).After(asked) && time.Since(s.contact) >= g.patience()
	}
	answers := make(chan *testimony, 1)
	ask := func() { answers <- g.ask(ctx, s.leader, askEnd, s) }
	questions.Go(ask)
	look := time.NewTicker(evidenceEvery)
	defer look.Stop()
	for {
		select {
		case t := <-answers:
			if t != nil {
				return !t.leading && t.term == s.term
			}
			if found() {
				return true
			}
			// The connection broke. What comes after it knows more.
			if !wait.For(ctx, evidenceEvery) {
				return false
			}
			questions.Go(ask)
		case <-look.C:
			if found() {
				return true
			}
		case <-ctx.Done():
			return found()
		}
	}
}

// ask puts the question to one node; nil where it gave no answer that counts.
func (g *Group) ask(ctx context.Context, node string, kind byte, s sight) *testimony {
	answer, err := g.cfg.Witness.Testify(ctx, node, g.cfg.Shard, question{kind: kind, leader: s.leader, term: s.term}.encode())
	if err != nil {
		return nil
	}
	t, err := decodeTestimony(answer)
	if err != nil {
		return nil
	}
	return &t
}

// CheckLeader returns nil if a node responds that it leads a shard. The caller needs no replica.
func CheckLeader(ctx context.Context, w Witness, node string, shard uint32) error {
	// A question that names no leader makes the replica suspect nobody.
	response, err := w.Testify(ctx, node, shard, question{kind: askEnd}.encode())
	if err != nil {
		return fmt.Errorf("shard %d: %w", shard, err)
	}
	t, err := decodeTestimony(response)
	if err == nil && !t.leading {
		return fmt.Errorf("%s does not lead shard %d", node, shard)
	}
	return err
}

// askAll puts a question to several voters. Once enough have answered, the others
// have as long again: a lost region answers nothing.
func (g *Group) askAll(ctx context.Context, voters []string, kind byte, s sight, enough int) []*testimony {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		i int
		t *testimony
	}
	answers := make(chan answer, len(voters))
	for i, v := range voters {
		go func() { answers <- answer{i, g.ask(ctx, v, kind, s)} }()
	}
	testimonies, asked := make([]*testimony, len(voters)), time.Now()
	for range voters {
		a := <-answers
		if testimonies[a.i] = a.t; a.t == nil {
			continue
		}
		if enough--; enough == 0 {
			late := time.AfterFunc(time.Since(asked)+stall/5, cancel)
			defer late.Stop()
		}
	}
	return testimonies
}

// standAfterDeath starts an election at once where its leader's
// process has surely ended (PROTOCOL 25): it has evidence itself, every other
// voter that answers has its own, together they are a majority, and none of
// them has a longer log, or the same and a greater name. The vote itself is
// raft's, so that the worst a wrong hint can do is an election.
func (g *Group) standAfterDeath(ctx context.Context, s sight, raftInput injector) bool {
	return g.ended(ctx, s) && g.standUp(ctx, s, raftInput, askEnd, func(t *testimony) bool { return t.gone })
}

// standAfterSilence starts an election where its leader may live but has
// been silent for a whole timeout to it and to every other voter that answers,
// together a majority: what raft's own timers come to, without a majority of
// candidates first. Who stands is chosen as in standAfterDeath.
func (g *Group) standAfterSilence(ctx context.Context, s sight, raftInput injector) bool {
	return g.standUp(ctx, s, raftInput, askSilence, func(t *testimony) bool { return t.silent })
}

// outwaits tells whether a leader stays silent until a whole timeout is over. One
// that was heard lately is not waited for.
func (g *Group) outwaits(ctx context.Context, s sight) bool {
	left := g.heartbeat() - time.Since(s.contact)
	if left > g.heartbeat()/4 {
		return false
	}
	return (left <= 0 || wait.For(ctx, left)) && g.still(s)
}

// standUp asks the other voters and stands where all who answer agree, a majority
// with this one, and none of them would be the better leader.
func (g *Group) standUp(ctx context.Context, s sight, raftInput injector, kind byte, agrees func(*testimony) bool) bool {
	voters := g.Voters()
	if !slices.Contains(voters, g.cfg.Node) || !g.transport.Eligible() {
		return false
	}
	others := slices.DeleteFunc(slices.Clone(voters), func(v string) bool { return v == g.cfg.Node || v == s.leader })
	testimonies := g.askAll(ctx, others, kind, s, len(voters)/2)
	lastTerm, lastIndex := g.lastEntry()
	agree := 1
	for i, t := range testimonies {
		switch {
		case t == nil:
			continue
		case t.term != s.term || t.leading || !agrees(t):
			return false
		case cmp.Or(cmp.Compare(t.lastTerm, lastTerm), cmp.Compare(t.lastIndex, lastIndex), strings.Compare(others[i], g.cfg.Node)) > 0:
			return false
		}
		agree++
	}
	if 2*agree <= len(voters) || !g.still(s) {
		return false
	}
	g.cfg.Logger.Info("the leader is given up, standing for election", "shard", g.cfg.Shard, "ended", kind == askEnd,
		"leader", s.leader, "term", s.term, "silent_ms", time.Since(s.contact).Milliseconds())
	err := raftInput.Inject(ctx, raft.RPC{
		Command: strictraft.StandNow(g.cfg.Node), RespChan: make(chan raft.RPCResponse, 1),
	})
	return err == nil
}
