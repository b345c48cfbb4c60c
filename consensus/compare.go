package consensus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// CompareConfig is what replicas need to prove to each other that they hold the same.
// All fields are required.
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
}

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
		answer, err := c.ask(ctx, leader, point{})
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

func (c *comparison) ask(ctx context.Context, node string, at point) (answer compareMessage, err error) {
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	question, err := json.Marshal(compareMessage{Version: compareVersion, point: at})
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
	end := time.Now().Add(decideTime)
	for {
		voters := c.group.Voters()
		hashes, silent := c.poll(ctx, voters, own)
		for hash, agree := range hashes {
			if 2*len(agree) <= len(voters) {
				continue
			}
			if hash == own.Hash {
				return nil
			}
			slices.Sort(agree)
			return &Difference{Epoch: own.Epoch, Seq: own.Seq, Own: own.Hash, Majority: hash, Agree: agree}
		}
		// One that is a little behind will know in a moment.
		if silent == 0 || time.Now().After(end) {
			return &Difference{Epoch: own.Epoch, Seq: own.Seq, Own: own.Hash}
		}
		if !pause(ctx, compareEvery/2) {
			return nil
		}
	}
}

// poll gathers who has which hash at a place, and how many do not say.
func (c *comparison) poll(ctx context.Context, voters []string, own point) (hashes map[wallet.Hash][]string, silent int) {
	hashes = map[wallet.Hash][]string{}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, v := range voters {
		if v == c.group.cfg.Node {
			mu.Lock()
			hashes[own.Hash] = append(hashes[own.Hash], v)
			mu.Unlock()
			continue
		}
		asking.Go(func() {
			answer, err := c.ask(ctx, v, own)
			mu.Lock()
			defer mu.Unlock()
			if err != nil || !answer.Known {
				silent++
				return
			}
			hashes[answer.Hash] = append(hashes[answer.Hash], v)
		})
	}
	asking.Wait()
	return hashes, silent
}

// part ends this replica's part in its group: it answers nothing from now on, gives
// leadership away and stops. Its files stay as they are.
func (g *Group) part(ctx context.Context, d Difference) {
	g.machine.fuse.blow(d)
	g.cfg.Logger.Error("replica stops", "shard", g.cfg.Shard, "error", d)
	g.cfg.Compare.OnDiffers(d)
	for began := time.Now(); g.isRaftLeader() && time.Since(began) < leaveTime; {
		if !pause(ctx, compareEvery/10) {
			return
		}
	}
	// Close waits for the goroutine that is here.
	go func() { _ = g.Close() }()
}
