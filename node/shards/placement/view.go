package placement

import "sync"

// View holds the newest placement that a node knows. It is safe for concurrent use.
type View struct {
	mu      sync.Mutex
	now     *Placement
	changed chan struct{}
}

// NewView returns a view that starts with p.
func NewView(p *Placement) *View { return &View{now: p, changed: make(chan struct{})} }

// Now returns the current placement. Callers must not modify it.
func (v *View) Now() *Placement {
	p, _ := v.Changed()
	return p
}

// Changed returns the current placement, and a channel that is closed when it is replaced.
func (v *View) Changed() (*Placement, <-chan struct{}) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.now, v.changed
}

// Set replaces the placement.
func (v *View) Set(p *Placement) {
	v.mu.Lock()
	defer v.mu.Unlock()
	close(v.changed)
	v.now, v.changed = p, make(chan struct{})
}
