package proof

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"sync"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/internal/timing"
)

const (
	// maxSights bounds the memory for telling outcomes apart by their presentations.
	maxSights = 400_000
	// excerptBytes is how much of a presentation is kept to describe a strategy.
	excerptBytes = 80
)

// sight is everything that a player learns from one step.
type sight struct {
	presentation [16]byte // a digest
	excerpt      string
	offered      string
	win          int64
}

// String describes the sight. The zero value stands for a refusal.
func (s sight) String() string {
	switch {
	case s.offered == "":
		return "a refused choice"
	case s.excerpt == "":
		return fmt.Sprintf("a step that pays %d and offers %s", s.win, s.offered)
	}
	return fmt.Sprintf("%#q", s.excerpt)
}

func (s sight) compare(t sight) int {
	return cmp.Or(cmp.Compare(s.excerpt, t.excerpt), cmp.Compare(s.win, t.win), cmp.Compare(s.offered, t.offered), slices.Compare(s.presentation[:], t.presentation[:]))
}

// seenEdge is a transition together with what it shows.
type seenEdge struct {
	sight
	to     int
	weight *big.Rat
	work   workload // unset in a beliefGraph
}

// observer counts the draw sequences that lead to each state with each presentation. It is
// safe for concurrent use.
type observer struct {
	matters []bool // by position: the player's moves still affect the expected win

	mu     sync.Mutex
	counts map[observation]observed
}

type observed struct {
	sequences uint64
	work      span
	totalWork uint64
}

type observation struct {
	action *action
	outcome
	presentation [16]byte
	excerpt      string
}

func (o *observer) wants(to int) bool { return to != closed && o.matters[to] }

func (o *observer) add(a *action, k outcome, out *gamelogic.Outcome) error {
	if !o.wants(k.to) {
		return nil
	}
	digest := sha256.Sum256(out.Presentation)
	key := observation{a, k, [16]byte(digest[:]), Excerpt(out.Presentation)}
	work := timing.Work(out.Fuel, out.DrawCount)
	o.mu.Lock()
	defer o.mu.Unlock()
	old, known := o.counts[key]
	if !known {
		old.work = span{work, work}
	}
	o.counts[key] = observed{old.sequences + 1, span{min(old.work.least, work), max(old.work.most, work)}, old.totalWork + uint64(work)}
	if len(o.counts) > maxSights {
		return fmt.Errorf("%w: more than %d different presentations come before a decision", ErrTooLarge, maxSights)
	}
	return nil
}

// Excerpt shortens a presentation for the description of a move.
func Excerpt(text []byte) string {
	if len(text) <= excerptBytes {
		return string(text)
	}
	return string(text[:excerptBytes/4]) + "..." + string(text[len(text)-3*excerptBytes/4:])
}

// observe enumerates again the actions after which the player's moves matter, and records
// what each outcome shows. The first enumeration ignores presentations, because in most games
// they are countless and decide nothing.
func (w *walk) observe(ctx context.Context, matters []bool) error {
	o := &observer{matters: matters, counts: map[observation]observed{}}
	var batch []*action
	originals := map[*action]*action{}
	for _, p := range w.positions {
		for _, a := range p.actions {
			if slices.ContainsFunc(a.edges, func(e edge) bool { return o.wants(e.to) }) {
				again := &action{position: a.position, name: a.name, choice: a.choice, leaves: a.leaves}
				batch, originals[again] = append(batch, again), a
			}
		}
	}
	w.observer, w.done, w.cfg.Progress = o, 0, nil
	defer func() { w.observer = nil }()
	workers, err := w.workers(ctx)
	defer workers.close()
	if err != nil {
		return err
	}
	if err := w.actions(ctx, workers, batch); err != nil {
		return err
	}
	for k, n := range o.counts {
		a, shown := originals[k.action], sight{k.presentation, k.excerpt, strings.Join(w.positions[k.to].offered, ","), k.win}
		a.seen = append(a.seen, seenEdge{shown, k.to, k.probability(n.sequences), workload{n.work, int64(n.totalWork / n.sequences)}})
	}
	return nil
}
