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

// CompareConfig is what replicas need to prove to each other that they hold the same.
// Ask, OnDiffers and OnStill are required.
type CompareConfig struct {
	// Ask brings a question to the replica of another node, whose Group.Compare
	// answers it. A build that knows no such question gives an error. Called from
	// several goroutines.
	Ask func(ctx context.Context, node string, question []byte) ([]byte, error)
	// OnDiffers is told once that this replica holds something else than the others.
	// It answers nothing any more by then, and leads and votes for a second at most.
	// Its files stay as they are. It must not wait for Close.
	OnDiffers func(Difference)
	// OnStill is told that this replica has not moved for a while although its leader
	// commits, by how many sequences it is behind, and with 0 that it moves again.
	OnStill func(behind uint64)
	// OnDoubt is given a difference before the voters are asked about it, and nil once a
	// majority agrees with this replica. It stores that, as Undecided of the next run.
	OnDoubt func(*Difference)
	// Undecided is a difference that an earlier run stopped with and that nobody has
	// decided. Open then gives a stopped replica, which only answers comparisons:
	// if it led again, it would make its own copy the majority's. See Group.AwaitVerdict.
	Undecided *Difference
}

// Difference is where a replica was found to hold something else than the others.
type Difference struct {
	Epoch uint32 `json:"epoch"`
	Seq   uint64 `json:"seq"`
	// Own is this replica's hash of the chain there; zero where no entry ended there.
	Own wallet.Hash `json:"own"`
	// Majority is the one that a majority of the voters has, and Agree are they. Both
	// are empty where no majority agrees or can be asked: nobody knows who is right.
	Majority wallet.Hash `json:"majority"`
	Agree    []string    `json:"agree,omitempty"`
	// Led says that this replica led when the difference was found.
	Led bool `json:"led,omitempty"`
}

func (d Difference) point() point { return point{d.Epoch, d.Seq, d.Own} }

// Decided says whether it is known that the others are right.
func (d Difference) Decided() bool { return len(d.Agree) > 0 }

func (d Difference) Error() string {
	if !d.Decided() {
		return fmt.Sprintf("the replicas differ at sequence %d of epoch %d, and no majority of the voters agrees", d.Seq, d.Epoch)
	}
	return fmt.Sprintf("this replica differs at sequence %d of epoch %d from what %v hold", d.Seq, d.Epoch, d.Agree)
}

// Times of comparing.
const (
	compareEvery = 200 * time.Millisecond
	// quietCompare is the pause where nothing was applied since the last agreement.
	quietCompare   = time.Second
	compareTimeout = time.Second
	// decideTime is how long voters are asked for the majority's word.
	decideTime = 2 * time.Second
	// stillAfter is how long a replica stands still before it is told.
	stillAfter = 10 * time.Second
	// leaveTime is what a differing leader has to give its office away.
	leaveTime = time.Second
)

// comparison holds a replica to its leader's chain. run's goroutine owns the fields
// after the channel.
type comparison struct {
	group *Group
	cfg   CompareConfig
	trail *trail
	// doubted has room for a place at which another replica has another hash.
	doubted chan point

	// expected is a point of the leader that is not reached yet, or zero.
	expected point
	agreed   point
	asked    time.Time
	// moved is when this replica last applied something; still is told already.
	stands point
	moved  time.Time
	still  bool
}

// compareMessage is a question and its answer. A question with a zero place asks for
// the newest point; any other asks for the one at that place and shows the asker's.
type compareMessage struct {
	Version int `json:"v"`
	point
	// Known says that the answering replica knows its point there.
	Known bool `json:"known,omitempty"`
	// Stopped says that the asker has stopped already, so its hash is no reason for doubt.
	Stopped bool `json:"stopped,omitempty"`
}

const compareVersion = 1

func newComparison(g *Group, cfg CompareConfig) *comparison {
	return &comparison{group: g, cfg: cfg, trail: &g.machine.trail, doubted: make(chan point, 1), moved: time.Now()}
}

// Compare answers another replica's question.
func (g *Group) Compare(question []byte) ([]byte, error) {
	var q compareMessage
	if err := json.Unmarshal(question, &q); err != nil {
		return nil, fmt.Errorf("read a comparison: %w", err)
	}
	if q.Version != compareVersion || g.comparison == nil {
		return nil, fmt.Errorf("this replica knows no comparison of version %d", q.Version)
	}
	answer := compareMessage{Version: compareVersion}
	if q.Stopped || g.comparison.cfg.Undecided != nil {
		answer.point, answer.Known = g.comparison.recall(q.point)
		return json.Marshal(answer)
	}
	if q.Seq == 0 {
		answer.point, answer.Known = g.machine.trail.newest()
		return json.Marshal(answer)
	}
	own, reached := g.machine.trail.at(q.point)
	if reached == known {
		answer.point, answer.Known = own, true
		if own != q.point {
			g.comparison.doubt(own)
		}
	}
	return json.Marshal(answer)
}

// doubt has this replica find out who is right at a place.
func (c *comparison) doubt(own point) {
	select {
	case c.doubted <- own:
	default:
	}
}

func (c *comparison) run(ctx context.Context) {
	tick := time.NewTicker(compareEvery)
	defer tick.Stop()
	for {
		var differs *Difference
		select {
		case <-ctx.Done():
			return
		case p := <-c.doubted:
			differs = c.decide(ctx, p)
		case <-tick.C:
			if own, doubtful := c.look(ctx); doubtful {
				differs = c.decide(ctx, own)
			}
		}
		if differs != nil {
			c.group.part(ctx, *differs)
			return
		}
	}
}

// look compares this replica with its leader and gives its own point where they differ.
func (c *comparison) look(ctx context.Context) (own point, doubtful bool) {
	stands, _ := c.trail.newest()
	leader := c.group.Leader()
	if stands != c.stands || leader == "" || leader == c.group.cfg.Node {
		c.stands, c.moved = stands, time.Now()
	}
	if leader == "" || leader == c.group.cfg.Node {
		c.expected = point{}
		c.tellStill()
		return point{}, false
	}
	if c.expected.Seq == 0 {
		if stands == c.agreed && time.Since(c.asked) < quietCompare {
			return point{}, false
		}
		c.asked = time.Now()
		answer, err := c.ask(ctx, leader, compareMessage{})
		if err != nil || !answer.Known {
			return point{}, false
		}
		c.expected, c.moved = answer.point, c.asked // what was quiet before did not stand still
	}
	own, reached := c.trail.at(c.expected)
	if reached == notYet {
		c.tellStill()
		return point{}, false
	}
	doubtful = reached == known && own != c.expected
	if !doubtful {
		c.agreed = own
	}
	c.expected = point{}
	c.tellStill()
	return own, doubtful
}

// tellStill tells once when this replica stands still although its leader went on, and
// once when that is over. It is not stopped: taking in a snapshot looks the same, and its
// vote is honest.
func (c *comparison) tellStill() {
	still := c.expected.Seq != 0 && time.Since(c.moved) > stillAfter
	if still == c.still {
		return
	}
	c.still = still
	behind := uint64(0)
	if still {
		behind = 1
		if c.expected.Epoch == c.stands.Epoch {
			behind = c.expected.Seq - c.stands.Seq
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
		return answer, errors.New("the answer is of a newer build")
	}
	return answer, nil
}

// decide asks the voters what they have at a place where two replicas differ. A
// replica judges itself alone: nil says that the others have to go, or that this one
// stops before it is known.
func (c *comparison) decide(ctx context.Context, own point) *Difference {
	d := Difference{Epoch: own.Epoch, Seq: own.Seq, Own: own.Hash, Led: c.group.Leads()}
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
		// One that is a little behind will know in a moment.
		if votes.silent == 0 || time.Now().After(end) {
			return &d
		}
		if !wait.For(ctx, compareEvery/2) {
			return nil
		}
	}
}

// remember keeps a stop or a crash from ending a doubt.
func (c *comparison) remember(d *Difference) {
	if c.cfg.OnDoubt != nil {
		c.cfg.OnDoubt(d)
	}
}

// pollResult is what the voters say of one place.
type pollResult struct {
	voters int
	// hashes has who holds which; silent counts those that do not say.
	hashes map[wallet.Hash][]string
	silent int
}

// majority is the hash that most voters hold and who they are, nil where there is none.
func (r pollResult) majority() (wallet.Hash, []string) {
	for hash, agree := range r.hashes {
		if 2*len(agree) > r.voters {
			return hash, slices.Sorted(slices.Values(agree))
		}
	}
	return wallet.Hash{}, nil
}

// poll asks all voters for their hash at the place of a question, which shows this replica's.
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

// part ends this replica's part in its group: it answers nothing from now on, gives
// leadership away and stops. Its files stay as they are.
func (g *Group) part(ctx context.Context, d Difference) {
	g.machine.fuse.blow(d)
	g.cfg.Logger.Error("replica stops", "shard", g.cfg.Shard, "error", d)
	g.cfg.Compare.OnDiffers(d)
	for began := time.Now(); g.isRaftLeader() && time.Since(began) < leaveTime; {
		if !wait.For(ctx, compareEvery/10) {
			return
		}
	}
	// Close waits for the goroutine that is here.
	go func() { _ = g.Close() }()
}
