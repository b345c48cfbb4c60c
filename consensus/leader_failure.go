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

// Witness lets a replica detect that its leader's process has exited without waiting
// for a timeout. Its methods are called concurrently.
type Witness interface {
	// Gone returns the time of the latest evidence that a node's process has exited,
	// or the zero time. Only connections between voters may supply evidence.
	Gone(node string) time.Time
	// Testify sends a query to a node's replica of the shard and returns the result of
	// Group.Testify on that node.
	Testify(ctx context.Context, node string, shard uint32, question []byte) ([]byte, error)
}

// injector is a transport that can deliver a request to its own replica as if a peer
// had sent it. Without one, a replica cannot start an early election.
type injector interface {
	Inject(ctx context.Context, rpc raft.RPC) error
}

// testimonyVersion is the wire version of question and testimony.
const testimonyVersion = 1

// Kinds of questions.
const (
	// askEnd asks the leader whether it still leads, or asks another voter whether it
	// has evidence that the leader has exited.
	askEnd = 1
	// askDisk is sent by a leader to ask whether another voter could take over.
	askDisk = 2
	// askSilence asks another voter whether it has also heard nothing from the leader
	// for a full timeout.
	askSilence = 3
)

// question asks a replica about a leader.
type question struct {
	kind   byte
	leader string
	term   uint64
}

// testimony is a replica's response to a question.
type testimony struct {
	term    uint64
	leading bool
	// gone is true if the replica has its own evidence that the leader has exited.
	gone bool
	// slow is true if the replica's disk was slow recently, or if the replica has a
	// long backlog of entries to apply.
	slow bool
	// replaying is true if the replica must apply a long backlog or load games before it could serve
	// requests.
	replaying bool
	// leaving is true if the replica is shutting down or is not eligible to lead.
	leaving bool
	// silent is true if the replica has heard nothing from the leader for a full
	// timeout.
	silent              bool
	lastTerm, lastIndex uint64
	// readiness is set if the replica follows the leader in question.
	readiness readiness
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
	flags := byte(t.readiness) << 6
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
		readiness: readiness(b[1] >> 6),
	}, nil
}

// leaderView is a follower's view of its leader at one moment.
type leaderView struct {
	leader  string
	term    uint64
	contact time.Time
}

// viewLeader returns the current view, and whether this replica is following a leader.
func (g *Group) viewLeader() (leaderView, bool) {
	s := leaderView{leader: g.Leader(), term: g.raft.CurrentTerm()}
	s.contact = g.transport.Contact(s.leader, s.term)
	return s, g.raft.State() == raft.Follower && s.leader != "" && s.leader != g.cfg.Node
}

// viewUnchanged reports whether this replica is still a follower, with the leader,
// term and last contact time recorded in the given view.
func (g *Group) viewUnchanged(s leaderView) bool {
	now, follows := g.viewLeader()
	return follows && now.leader == s.leader && now.term == s.term && now.contact.Equal(s.contact)
}

// Testify responds to a query that another replica sent through Witness, such as
// whether the leader's process has exited. If this replica follows that leader, it
// probes the leader itself. It reports only its own observations, never another
// replica's claim.
func (g *Group) Testify(ctx context.Context, asked []byte) ([]byte, error) {
	q, err := decodeQuestion(asked)
	if err != nil {
		return nil, fmt.Errorf("shard %d: %w", g.cfg.Shard, err)
	}
	s, follows := g.viewLeader()
	t := testimony{term: s.term, leading: g.isRaftLeader(), slow: g.slow(), leaving: g.leaving()}
	same := follows && s.leader == q.leader && s.term == q.term
	switch {
	case q.kind == askDisk:
		t.replaying = g.replaying()
		t.slow = t.slow || !g.writes() || t.replaying
	case q.kind == askSilence:
		// The leader also counts as silent if this replica is in the same term but
		// knows no leader, because its heartbeat timeout has then already expired.
		t.silent = same && g.staysSilent(ctx, s) || !t.leading && s.leader == "" && s.term == q.term
	case same:
		// This replica may be a better candidate than the sender, so let it check
		// whether to start an election itself.
		g.Suspect(q.leader)
		ctx, cancel := context.WithTimeout(ctx, g.Heartbeat())
		defer cancel()
		t.gone = g.ended(ctx, s) && g.viewUnchanged(s)
	}
	t.lastTerm, t.lastIndex = g.lastEntry()
	if same {
		t.readiness = g.readinessIn(s)
	}
	return t.encode(), nil
}

// leaving reports whether this replica is shutting down or is not eligible to lead.
func (g *Group) leaving() bool { return g.isDraining() || !g.transport.Eligible() }

func (g *Group) isDraining() bool {
	select {
	case <-g.draining:
		return true
	default:
		return false
	}
}

// lastEntry returns the term and index of the last log entry.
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

// evidenceEvery is how often a running probe checks for evidence.
const evidenceEvery = 2 * time.Millisecond

// ended probes the leader. It returns true if the probe produces evidence that the
// leader's process has exited, or if the leader responds that it has stepped down,
// which is final for that term. A timeout alone is not evidence.
//
// Evidence from the network, especially ICMP, can be forged and can arrive before the
// real response. It therefore counts only if the leader has been silent for longer
// than a healthy leader ever is, and still has not responded.
func (g *Group) ended(ctx context.Context, s leaderView) bool {
	if g.cfg.Witness == nil {
		return false
	}
	ctx, cancel := context.WithCancel(ctx)
	var questions sync.WaitGroup
	defer questions.Wait()
	defer cancel()
	asked := time.Now()
	found := func() bool {
		return g.cfg.Witness.Gone(s.leader).After(asked) && time.Since(s.contact) >= g.maxHealthySilence()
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
			// The connection failed. Retry, because a new dial may produce evidence.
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

// ask sends a question to one node. It returns nil if there is no valid response.
func (g *Group) ask(ctx context.Context, node string, kind byte, s leaderView) *testimony {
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

// CheckLeader returns nil if the node responds that it leads the shard. The calling
// node does not need to host a replica of that shard.
func CheckLeader(ctx context.Context, w Witness, node string, shard uint32) error {
	// Leave the question's leader field empty, so that the receiver only reports its
	// role and does not probe any leader.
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

// IsLeaderCheck reports whether a question is that of [CheckLeader], which has no effect
// on the replica that answers it.
func IsLeaderCheck(asked []byte) bool {
	return string(asked) == string(question{kind: askEnd}.encode())
}

// askAll sends a question to the voters and returns their responses, with nil for each
// missing one. Some voters may be in an unreachable region, so once the required
// number have responded, it waits at most (time elapsed so far + stall/5) for the
// rest.
func (g *Group) askAll(ctx context.Context, voters []string, kind byte, s leaderView, enough int) []*testimony {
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

// campaignAfterExit starts an election immediately, once this replica has evidence that the
// leader's process has exited (PROTOCOL 25). It polls the other voters and requires that:
//   - every responding voter has its own evidence of the exit;
//   - they and this replica form a majority;
//   - this replica is the best candidate among them (see compareCandidates), with ties
//     going to the greatest name.
//
// Raft still runs the vote, so false evidence can at worst cause an unnecessary
// election.
func (g *Group) campaignAfterExit(ctx context.Context, s leaderView, raftInput injector) bool {
	return g.campaignIfAgreed(ctx, s, raftInput, askEnd, func(t *testimony) bool { return t.gone })
}

// campaignAfterSilence starts an election if the leader, which may still be alive, has
// been silent for a full timeout. This replica and every voter that responds must
// agree, and together form a majority. Raft's timers would reach the same result, but
// only after a majority had become candidates. The candidate is chosen as in
// campaignAfterExit.
func (g *Group) campaignAfterSilence(ctx context.Context, s leaderView, raftInput injector) bool {
	return g.campaignIfAgreed(ctx, s, raftInput, askSilence, func(t *testimony) bool { return t.silent })
}

// longestHold returns how long a voter may delay its response to a poll about silence.
func (g *Group) longestHold() time.Duration { return g.Heartbeat() / 4 }

// staysSilent waits for the rest of the heartbeat timeout and reports whether the
// leader stayed silent. It returns false immediately if more than longestHold remains.
func (g *Group) staysSilent(ctx context.Context, s leaderView) bool {
	left := g.timeoutFor(s.leader) - time.Since(s.contact)
	if left > g.longestHold() {
		return false
	}
	return (left <= 0 || wait.For(ctx, left)) && g.viewUnchanged(s)
}

// campaignIfAgreed polls the other voters and starts an election if:
//   - every responding voter agrees that the leader is lost;
//   - those voters and this replica form a majority; and
//   - none of them is a better candidate than this replica.
func (g *Group) campaignIfAgreed(ctx context.Context, s leaderView, raftInput injector, kind byte, agrees func(*testimony) bool) bool {
	voters := g.Voters()
	if !slices.Contains(voters, g.cfg.Node) || !g.transport.Eligible() {
		return false
	}
	others := slices.DeleteFunc(slices.Clone(voters), func(v string) bool { return v == g.cfg.Node || v == s.leader })
	testimonies := g.askAll(ctx, others, kind, s, len(voters)/2)
	own := testimony{readiness: g.readinessIn(s)}
	own.lastTerm, own.lastIndex = g.lastEntry()
	agree := 1
	for i, t := range testimonies {
		switch {
		case t == nil:
			continue
		case t.term != s.term || t.leading || !agrees(t):
			return false
		case cmp.Or(compareCandidates(*t, own), strings.Compare(others[i], g.cfg.Node)) > 0:
			return false
		}
		agree++
	}
	if 2*agree <= len(voters) || !g.viewUnchanged(s) {
		return false
	}
	g.cfg.Logger.Info("leader lost, starting an election", "shard", g.cfg.Shard, "ended", kind == askEnd,
		"leader", s.leader, "term", s.term, "silent_ms", time.Since(s.contact).Milliseconds())
	g.readClocksEarly(s.term + 1)
	err := raftInput.Inject(ctx, raft.RPC{
		Command: strictraft.StandNow(g.cfg.Node), RespChan: make(chan raft.RPCResponse, 1),
	})
	return err == nil
}
