package consensus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// CompareConfig configures divergence detection, in which replicas compare their
// ledger hashes. Ask, OnDiffers and OnStill are required.
type CompareConfig struct {
	// Ask sends a query to Group.Compare on another node. It returns an error if that
	// node's build does not support the query. It is called concurrently.
	Ask func(ctx context.Context, node string, question []byte) ([]byte, error)
	// OnDiffers is called once if this replica has diverged. By then the replica
	// serves no requests, and it stops leading and voting within a second. Its files
	// are left untouched. OnDiffers must not wait for Close.
	OnDiffers func(Difference)
	// OnStill is called if this replica has applied nothing for a while although its
	// leader commits. behind is the lag in sequence numbers. It is called with 0 once
	// the replica makes progress again.
	OnStill func(behind uint64)
	// OnDoubt is called with a suspected divergence before the voters are polled, and
	// with nil once a majority agrees with this replica. It should persist the value,
	// to be passed as Undecided after a restart.
	OnDoubt func(*Difference)
	// Undecided is a suspected divergence that was still unresolved when the previous
	// run stopped. If it is set, Open returns a stopped replica that only responds to
	// hash queries. The replica must not run, because as a leader it could spread its
	// possibly wrong state to a majority. See Group.AwaitVerdict.
	Undecided *Difference
}

// Difference describes the ledger position at which replicas were found to have
// diverged.
type Difference struct {
	Epoch uint32 `json:"epoch"`
	Seq   uint64 `json:"seq"`
	// Own is this replica's chain hash at the position where the replicas differ. It
	// is zero if no log entry on this replica ended at that position.
	Own wallet.Hash `json:"own"`
	// Majority is the hash that a majority of the voters has, and Agree lists those
	// voters. Both are empty if no majority agrees or can be reached, in which case
	// the correct state is unknown.
	Majority wallet.Hash `json:"majority"`
	Agree    []string    `json:"agree,omitempty"`
	// Led is true if this replica was the leader when the divergence was found.
	Led bool `json:"led,omitempty"`
}

func (d Difference) point() point { return point{d.Epoch, d.Seq, d.Own} }

// Decided reports whether a majority of the voters agrees on a hash.
func (d Difference) Decided() bool { return len(d.Agree) > 0 }

func (d Difference) Error() string {
	if !d.Decided() {
		return fmt.Sprintf("the replicas differ at sequence %d of epoch %d, and no majority of the voters agrees", d.Seq, d.Epoch)
	}
	return fmt.Sprintf("this replica differs at sequence %d of epoch %d from what %v hold", d.Seq, d.Epoch, d.Agree)
}

// Intervals and timeouts for comparing replicas.
const (
	compareEvery = 200 * time.Millisecond
	// quietCompare is the interval between comparisons if nothing has been applied
	// since the hashes last matched.
	quietCompare   = time.Second
	compareTimeout = time.Second
	// decideTime is how long to keep polling the voters for a majority.
	decideTime = 2 * time.Second
	// stillAfter is how long a replica may make no progress before OnStill is called.
	stillAfter = 10 * time.Second
	// leaveTime is how long a diverged leader has to transfer leadership.
	leaveTime = time.Second
)

// comparison periodically checks a replica's hash chain against its leader's. The run
// goroutine owns the fields after doubted.
type comparison struct {
	group  *Group
	cfg    CompareConfig
	hashes *hashHistory
	// doubted receives a ledger position and this replica's hash there, when a peer
	// reports a different hash for that position.
	doubted chan point

	// expected is a ledger position and hash that the leader reported, to be checked
	// when this replica reaches that position. It is zero if there is none.
	expected point
	agreed   point
	// quietUntil is when to compare again if nothing is applied.
	quietUntil time.Time
	// head is this replica's ledger position and hash at the last check, and moved is
	// when they last changed. still is true while the replica is reported as stalled.
	head  point
	moved time.Time
	still bool
}

// compareMessage is both the query and the response of a hash comparison. A query with
// a zero position asks for the receiver's newest ledger position and hash. Any other
// query carries the sender's hash at a position, and asks for the receiver's hash
// there.
type compareMessage struct {
	Version int `json:"v"`
	point
	// Known is true if the responding replica knows its hash at the requested
	// position.
	Known bool `json:"known,omitempty"`
	// Stopped is true if the sender has already stopped, so a mismatch need not be
	// investigated.
	Stopped bool `json:"stopped,omitempty"`
}

const compareVersion = 1

func newComparison(g *Group, cfg CompareConfig) *comparison {
	return &comparison{group: g, cfg: cfg, hashes: &g.machine.hashes, doubted: make(chan point, 1), moved: time.Now()}
}

// Compare responds to a query that another replica sent through CompareConfig.Ask.
func (g *Group) Compare(question []byte) ([]byte, error) {
	var q compareMessage
	if err := json.Unmarshal(question, &q); err != nil {
		return nil, fmt.Errorf("read a comparison: %w", err)
	}
	if q.Version != compareVersion || g.comparison == nil {
		return nil, fmt.Errorf("this replica does not support comparison version %d", q.Version)
	}
	answer := compareMessage{Version: compareVersion}
	if q.Stopped || g.comparison.cfg.Undecided != nil {
		answer.point, answer.Known = g.comparison.recall(q.point)
		return json.Marshal(answer)
	}
	if q.Seq == 0 {
		answer.point, answer.Known = g.machine.hashes.newest()
		return json.Marshal(answer)
	}
	own, reached := g.machine.hashes.at(q.point)
	if reached == known {
		answer.point, answer.Known = own, true
		if own != q.point {
			g.comparison.doubt(own)
		}
	}
	return json.Marshal(answer)
}

// doubt asks the run goroutine to poll the voters, because a peer's hash differs from
// this replica's. own holds the ledger position and this replica's hash.
func (c *comparison) doubt(own point) {
	select {
	case c.doubted <- own:
	default:
	}
}

func (c *comparison) run(ctx context.Context) {
	tick := time.NewTimer(wait.UntilNext(compareEvery))
	defer tick.Stop()
	for {
		var differs *Difference
		select {
		case <-ctx.Done():
			return
		case p := <-c.doubted:
			differs = c.decide(ctx, p)
		case <-tick.C:
			tick.Reset(wait.UntilNext(compareEvery))
			if own, doubtful := c.look(ctx); doubtful {
				differs = c.decide(ctx, own)
			}
		}
		if differs != nil {
			c.group.stopDiverged(ctx, *differs)
			return
		}
	}
}

// look compares this replica's chain hash with its leader's. On a mismatch it returns
// the ledger position with the local hash, and true.
func (c *comparison) look(ctx context.Context) (own point, doubtful bool) {
	head, _ := c.hashes.newest()
	leader := c.group.Leader()
	if head != c.head || leader == "" || leader == c.group.cfg.Node {
		c.head, c.moved = head, time.Now()
	}
	if leader == "" || leader == c.group.cfg.Node {
		c.expected = point{}
		c.reportStall()
		return point{}, false
	}
	if c.expected.Seq == 0 {
		if head == c.agreed && time.Now().Before(c.quietUntil) {
			return point{}, false
		}
		asked := time.Now()
		c.quietUntil = asked.Add(wait.UntilNext(quietCompare) - wait.Tick/2)
		answer, err := c.ask(ctx, leader, compareMessage{})
		if err != nil || !answer.Known {
			return point{}, false
		}
		c.expected, c.moved = answer.point, asked // earlier idle time does not count as a stall
	}
	own, reached := c.hashes.at(c.expected)
	if reached == notYet {
		c.reportStall()
		return point{}, false
	}
	doubtful = reached == known && own != c.expected
	if !doubtful {
		c.agreed = own
	}
	c.expected = point{}
	c.reportStall()
	return own, doubtful
}

// reportStall calls OnStill when this replica stops applying entries while its leader
// commits, and again when it recovers. The replica is not shut down: it may only be
// installing a snapshot, and its vote is valid in any case.
func (c *comparison) reportStall() {
	still := c.expected.Seq != 0 && time.Since(c.moved) > stillAfter
	if still == c.still {
		return
	}
	c.still = still
	behind := uint64(0)
	if still {
		behind = 1
		if c.expected.Epoch == c.head.Epoch {
			behind = c.expected.Seq - c.head.Seq
		}
	}
	c.cfg.OnStill(behind)
}

func (c *comparison) ask(ctx context.Context, node string, q compareMessage) (answer compareMessage, err error) {
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	q.Version = compareVersion
	question, err := json.Marshal(q)
	if err != nil {
		return answer, fmt.Errorf("compare with %s: %w", node, err)
	}
	reply, err := c.cfg.Ask(ctx, node, question)
	if err != nil {
		return answer, fmt.Errorf("compare with %s: %w", node, err)
	}
	if err := json.Unmarshal(reply, &answer); err != nil {
		return answer, fmt.Errorf("compare with %s: %w", node, err)
	}
	if answer.Version != compareVersion {
		return answer, errors.New("the response is from a newer build")
	}
	return answer, nil
}

// decide polls the voters for their hash at a position where two replicas disagree.
// Each replica decides only whether to stop itself. decide returns nil if the majority
// agrees with this replica, or if ctx is done before the result is known.
func (c *comparison) decide(ctx context.Context, own point) *Difference {
	d := Difference{Epoch: own.Epoch, Seq: own.Seq, Own: own.Hash, Led: c.group.elected()}
	c.remember(new(d))
	end := time.Now().Add(decideTime)
	for {
		votes := c.poll(ctx, compareMessage{point: own})
		if d.Majority, d.Agree = votes.majority(); d.Decided() {
			if d.Majority == own.Hash {
				c.remember(nil)
				return nil
			}
			return &d
		}
		// Retry while some voters have not reported. They may be only slightly behind.
		if votes.silent == 0 || time.Now().After(end) {
			return &d
		}
		if !wait.For(ctx, compareEvery/2) {
			return nil
		}
	}
}

// remember persists a suspected divergence, so that a restart cannot clear it.
func (c *comparison) remember(d *Difference) {
	if c.cfg.OnDoubt != nil {
		c.cfg.OnDoubt(d)
	}
}

// pollResult holds the voters' hashes at one position.
type pollResult struct {
	voters int
	// hashes maps each hash to the voters that have it. silent counts the voters that
	// reported none.
	hashes map[wallet.Hash][]string
	silent int
}

// majority returns the hash that a majority has, and those voters. The list is nil if
// there is no majority.
func (r pollResult) majority() (wallet.Hash, []string) {
	for hash, agree := range r.hashes {
		if 2*len(agree) > r.voters {
			return hash, slices.Sorted(slices.Values(agree))
		}
	}
	return wallet.Hash{}, nil
}

// poll asks all voters for their hash at the position in q. This replica's own hash is
// taken from q.
func (c *comparison) poll(ctx context.Context, q compareMessage) pollResult {
	voters := c.group.Voters()
	r := pollResult{voters: len(voters), hashes: map[wallet.Hash][]string{}}
	var mu sync.Mutex // guards r
	var asking sync.WaitGroup
	for _, v := range voters {
		asking.Go(func() {
			answer, err := compareMessage{point: q.point, Known: true}, error(nil)
			if v != c.group.cfg.Node {
				answer, err = c.ask(ctx, v, q)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil || !answer.Known {
				r.silent++
				return
			}
			r.hashes[answer.Hash] = append(r.hashes[answer.Hash], v)
		})
	}
	asking.Wait()
	return r
}

// stopDiverged stops a diverged replica. It rejects requests immediately, waits
// briefly for leadership to be transferred, and closes the group. The files are left
// untouched.
func (g *Group) stopDiverged(ctx context.Context, d Difference) {
	g.machine.fuse.blow(d)
	g.cfg.Logger.Error("replica stops", "shard", g.cfg.Shard, "error", d)
	g.cfg.Compare.OnDiffers(d)
	for began := time.Now(); g.isRaftLeader() && time.Since(began) < leaveTime; {
		if !wait.For(ctx, compareEvery/10) {
			return
		}
	}
	// Close waits for the current goroutine, so call it from another one.
	go func() { _ = g.Close() }()
}
