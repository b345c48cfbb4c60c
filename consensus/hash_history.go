package consensus

import (
	"sync"

	"github.com/edgereel/edgereel/wallet"
)

// point is a shard's ledger position and chain hash after a log entry was applied.
// Replicas that have not diverged produce the same sequence of points.
type point struct {
	Epoch uint32      `json:"epoch"`
	Seq   uint64      `json:"seq"`
	Hash  wallet.Hash `json:"hash"`
}

// before orders points by epoch and sequence, ignoring the hash.
func (p point) before(o point) bool {
	return p.Epoch < o.Epoch || p.Epoch == o.Epoch && p.Seq < o.Seq
}

func (p point) samePlace(o point) bool { return p.Epoch == o.Epoch && p.Seq == o.Seq }

// historyPoints is the number of recent chain hashes kept, which is enough for at
// least a second. Past hashes are needed because this replica applies more entries
// while a peer's query is on its way.
const historyPoints = 4096

// hashHistory is a ring buffer of a replica's chain hashes after its most recent
// entries. Raft's goroutine writes it, and other goroutines read it. mu guards all
// fields.
type hashHistory struct {
	mu     sync.Mutex
	points []point
	next   int
}

// note records the shard's current position and chain hash unless they are unchanged.
func (t *hashHistory) note(s *wallet.Shard) {
	h := s.Head()
	p := point{h.Epoch, h.Seq, h.Hash}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.points) > 0 && t.last() == p {
		return
	}
	if len(t.points) < historyPoints {
		t.points = append(t.points, p)
		return
	}
	t.points[t.next] = p
	t.next = (t.next + 1) % historyPoints
}

// begin resets the history to the head of a restored snapshot.
func (t *hashHistory) begin(s *wallet.Shard) {
	t.mu.Lock()
	t.points, t.next = t.points[:0], 0
	t.mu.Unlock()
	t.note(s)
}

// last returns the newest point. The caller must hold t.mu, and the history must not
// be empty.
func (t *hashHistory) last() point {
	return t.points[(t.next+len(t.points)-1)%len(t.points)]
}

// newest returns the newest point, or false if the history is empty.
func (t *hashHistory) newest() (point, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.points) == 0 {
		return point{}, false
	}
	return t.last(), true
}

// reached is the result of looking up a position in the history.
type reached int

const (
	// notYet means that the replica has not reached the position. unkept means that
	// the position is older than the history.
	notYet reached = iota
	unkept
	known
)

// at looks up this replica's chain hash at the ledger position of p. If no log entry
// on this replica ended at that position, the returned hash is zero and so differs
// from every real hash.
func (t *hashHistory) at(p point) (point, reached) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.points) == 0 || t.last().before(p) {
		return point{}, notYet
	}
	if mutantBlindComparison {
		return p, known
	}
	for i := range t.points {
		own := t.points[(t.next+len(t.points)-1-i)%len(t.points)]
		if own.samePlace(p) {
			return own, known
		}
		if own.before(p) {
			return point{Epoch: p.Epoch, Seq: p.Seq}, known
		}
	}
	return point{}, unkept
}
