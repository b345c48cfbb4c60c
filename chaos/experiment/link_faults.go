package experiment

import (
	"sync"

	"github.com/edgereel/edgereel/chaos/links"
)

// linkFaults tracks the active rules of each link, so that overlapping faults can be
// healed independently. mu guards all fields.
type linkFaults struct {
	links *links.Links

	mu     sync.Mutex
	next   int
	active map[int]set
}

type set struct {
	rule  links.Rule
	pairs [][2]string
}

func newLinkFaults(l *links.Links) *linkFaults {
	return &linkFaults{links: l, active: map[int]set{}}
}

// set applies a rule to the given links until unset is called with the returned ID.
func (w *linkFaults) set(rule links.Rule, pairs [][2]string) (id int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.next++
	w.active[w.next] = set{rule, pairs}
	w.apply(pairs)
	return w.next
}

func (w *linkFaults) unset(id int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	pairs := w.active[id].pairs
	delete(w.active, id)
	w.apply(pairs)
}

// changed returns how many packets on the given links were affected by a rule.
func (w *linkFaults) changed(pairs [][2]string) (n uint64) {
	for _, pair := range pairs {
		n += w.links.Changed(pair[0], pair[1])
	}
	return n
}

// apply sets each link to the combination of its active rules.
func (w *linkFaults) apply(pairs [][2]string) {
	for _, pair := range pairs {
		w.links.Set(pair[0], pair[1], w.combined(pair))
	}
}

func (w *linkFaults) combined(pair [2]string) (rule links.Rule) {
	for _, s := range w.active {
		for _, p := range s.pairs {
			if p == pair {
				rule = worse(rule, s.rule)
			}
		}
	}
	return rule
}

// worse combines the effects of two rules.
func worse(a, b links.Rule) links.Rule {
	either := func(p, q float64) float64 { return 1 - (1-p)*(1-q) }
	r := links.Rule{
		Cut: a.Cut || b.Cut, Delay: a.Delay + b.Delay, Jitter: a.Jitter + b.Jitter,
		Loss: either(a.Loss, b.Loss), Duplicate: either(a.Duplicate, b.Duplicate), Reorder: either(a.Reorder, b.Reorder),
		ReorderBy: max(a.ReorderBy, b.ReorderBy), Corrupt: either(a.Corrupt, b.Corrupt), BytesPerSecond: a.BytesPerSecond,
	}
	if r.BytesPerSecond == 0 || b.BytesPerSecond > 0 && b.BytesPerSecond < r.BytesPerSecond {
		r.BytesPerSecond = b.BytesPerSecond
	}
	return r
}
