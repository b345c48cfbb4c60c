package shardsim

import (
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/chaos/sim/trace"
)

// Link describes one direction of the connection between two nodes.
type Link struct {
	Delay  time.Duration
	Jitter time.Duration // a random delay in [0, Jitter) is added to Delay, which can reorder messages
	Loss   float64       // probability in [0, 1]
	Repeat float64       // probability that a message arrives a second time, later
}

// network carries the messages between the nodes. mu guards the fields after it.
type network struct {
	carried sync.WaitGroup // messages in transit
	course  *trace.Trace
	// distances is nil unless the hosts are on continents. mu guards only its queues.
	distances map[[2]string]*distance

	mu    sync.Mutex
	rng   *rand.Rand
	usual Link
	links map[[2]string]Link
	cuts  map[[2]string]bool
	ports map[address]*port
	late  delayRules
	// lateTo restricts the delay rules to these destinations. If empty, they apply to
	// all.
	lateTo []string
	// overdue is when the last delayed message arrives.
	overdue     time.Time
	sent        [messageTypes]int // messages sent since the last call to delay
	logMatching logMatching
	lost        int
	copies      int
	// trap may be nil. lastChange is the highest index of a configuration sent in each shard.
	trap       *changeTrap
	lastChange map[uint32]uint64
}

type address struct {
	shard uint32
	node  string
}

func newNetwork(rng *rand.Rand, usual Link) *network {
	return &network{
		course: trace.New(), rng: rng, usual: usual, links: map[[2]string]Link{}, cuts: map[[2]string]bool{}, ports: map[address]*port{},
		logMatching: logMatching{seed: maphash.MakeSeed(), known: map[entryAt]entry{}}, lastChange: map[uint32]uint64{},
	}
}

// trip randomly decides how long a message takes and whether it is dropped or
// duplicated. It also adds the message to the trace.
func (w *network) trip(shard uint32, from, to string, message any) (delay time.Duration, arrives, twice bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	trapped := false
	if request, ok := message.(*raft.AppendEntriesRequest); ok {
		w.logMatching.read(shard, from, request)
		trapped = w.trappedLocked(shard, from, to, request)
	}
	link, ok := w.links[[2]string{from, to}]
	if !ok {
		link = w.usual
	}
	// Draw all the random numbers even if some go unused, so that a fault does not
	// change the numbers that later messages get.
	jitter, loss, repeat := w.rng.Float64(), w.rng.Float64(), w.rng.Float64()
	lateBy := w.late.of(message, w.rng.Float64(), w.rng.Float64())
	if len(w.lateTo) > 0 && !slices.Contains(w.lateTo, to) {
		lateBy = 0
	} else {
		w.sent[typeOf(message)]++
	}
	if due := time.Now().Add(lateBy); lateBy > 0 && due.After(w.overdue) {
		w.overdue = due
	}
	w.course.Message(time.Now(), from, to, fingerprint(message))
	if trapped || loss < link.Loss || w.cuts[[2]string{from, to}] {
		w.lost++
		return 0, false, false
	}
	if twice = repeat < link.Repeat; twice {
		w.copies++
	}
	return link.Delay + time.Duration(jitter*float64(link.Jitter)) + lateBy + w.distanceLocked(from, to, message), true, twice
}

// arrives reports whether a message in transit can still be delivered.
func (w *network) arrives(from, to string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.cuts[[2]string{from, to}]
}

// reach reports whether two nodes are connected in both directions.
func (w *network) reach(a, b string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.cuts[[2]string{a, b}] && !w.cuts[[2]string{b, a}]
}

func (w *network) cut(from, to string, cut bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cuts[[2]string{from, to}] = cut
}

func (w *network) setLink(from, to string, link Link) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.links[[2]string{from, to}] = link
}

// heal reconnects all nodes and restores the normal latency and reliability between
// them.
func (w *network) heal() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.cuts)
	clear(w.links)
	w.late = delayRules{}
}

func (w *network) port(at address) *port {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.ports[at]
}

func (w *network) plug(p *port) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ports[p.at] = p
}

func (w *network) unplug(p *port) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ports[p.at] == p {
		delete(w.ports, p.at)
	}
}

// gate freezes a node or a disk. While the gate is shut, calls to its pass method
// block. mu guards the field below it.
type gate struct {
	mu     sync.Mutex
	opened chan struct{} // closed when the gate opens; nil while it is open
}

func (g *gate) shut() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened == nil {
		g.opened = make(chan struct{})
	}
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened != nil {
		close(g.opened)
		g.opened = nil
	}
}

func (g *gate) isShut() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.opened != nil
}

// pass waits until the gate is open. It returns false if stop is closed first.
func (g *gate) pass(stop <-chan struct{}) bool {
	for {
		select {
		case <-stop:
			return false
		default:
		}
		g.mu.Lock()
		opened := g.opened
		g.mu.Unlock()
		if opened == nil {
			return true
		}
		select {
		case <-opened:
		case <-stop:
			return false
		}
	}
}

// pause sleeps for d. It returns false if stop is closed first.
func pause(d time.Duration, stop <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-stop:
		return false
	}
}
