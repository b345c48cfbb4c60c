package meter

// scope is a region of code whose total fuel cost, its weight, is charged at a single
// point. Control passes that point before each execution of any instruction in the
// scope.
type scope struct {
	weight int64
	loop   bool
	// outer is the index of the scope that encloses or directly precedes this scope.
	// If this scope is too cheap to be worth a separate fuel charge, its cost is added
	// to that scope.
	outer  int
	merged int64        // total weight of the scopes merged into this one
	gone   bool         // this scope's cost was moved to its outer scope
	count  *countedLoop // set for a counted loop that is charged in advance
}

// grain holds the thresholds that determine how much code one fuel charge covers. They
// affect how much fuel a step uses, so changing any of them requires a new meter
// version.
type grain struct {
	scope int64 // weight at which a scope is split after the end of a block
	least int64 // minimum weight of a scope with its own charge
	fold  int64 // maximum weight of a function that is charged to its callers
	// bounded is the fuel threshold for small loops. If all iterations of a loop
	// together cost at most this much, the cost is added to the surrounding code's
	// charge.
	bounded int64
	left    int64 // maximum advance charge for a loop that may exit early
	short   int64 // a loop cheaper than this makes its function cache the fuel in a local
	bulks   int   // a function with more bulk instructions charges them through a helper
	// second selects meter version 2, including its bug of not charging for some code
	// inside loops.
	second bool
}

// grainOf returns the fuel-charging thresholds for the given limits. In a module with
// a language runtime, each charge covers less code. The reason is that Go compiles
// each function to one large loop that jumps to where the goroutine resumes. A large
// charge would mostly pay for code that this jump skips.
func grainOf(limits *Limits) grain {
	g := grain{scope: 256, least: 16, fold: 256, bounded: 1024, left: 4096, short: 28, bulks: 8}
	if limits.Floats {
		g.scope, g.least = 64, 8
	}
	g.second = limits.Version == 2
	return g
}

// begin starts a new scope at the current offset. A scope is a region of code whose
// fuel is charged all at once. The second argument is the number of enclosing blocks.
func (f *function) begin(s scope, open int) (index int) {
	f.scopes = append(f.scopes, s)
	f.edits = append(f.edits, edit{at: f.r.At, kind: editCharge, what: uint32(len(f.scopes) - 1), open: open})
	return len(f.scopes) - 1
}

// rejoin is called after the end of a block. If the current fuel charge is already
// large, rejoin starts a new charge for the code that follows. That limits how much is
// paid for code that a branch may skip. No branch can bypass the new charge, because
// the rest of the enclosing block can be reached only from here.
func (f *function) rejoin() {
	if len(f.open) == 0 {
		return
	}
	top := len(f.open) - 1
	if outer := f.open[top]; f.scopes[outer].weight >= f.m.grain.scope {
		f.open[top] = f.begin(scope{outer: outer}, len(f.open))
	}
}

// join reduces the number of fuel charges by adding the cost of each small scope to
// its outer scope. It skips a scope if the outer scope is a loop whose cost has
// already been moved elsewhere, because anything added now would never be charged.
func (f *function) join() {
	for i := len(f.scopes) - 1; i > 0; i-- {
		s := &f.scopes[i]
		outer := &f.scopes[s.outer]
		if !s.loop && s.weight < f.m.grain.least && outer.merged+s.weight <= f.m.grain.scope {
			if outer.gone && s.weight > 0 && f.m.useVersion3() {
				continue
			}
			outer.weight, outer.merged = outer.weight+s.weight, outer.merged+s.weight
			s.weight, s.gone = 0, true
		}
	}
}

// repeats reports whether the function has a loop that needs its own fuel charge.
func (f *function) repeats() bool {
	for _, s := range f.scopes {
		if s.loop && !s.gone {
			return true
		}
	}
	return false
}

// paysInRounds reports whether a fuel charge remains inside code whose own cost was
// moved elsewhere, such as a small loop that is paid for in advance. That charge may
// run many times per call. The function then has no fixed cost that its callers could
// pay for it.
func (f *function) paysInRounds() bool {
	for _, s := range f.scopes[1:] {
		if !s.gone && f.scopes[s.outer].gone {
			return true
		}
	}
	return false
}

// useVersion3 is called where meter versions 2 and 3 differ. It reports whether
// version 3 applies, and if so records that the output differs from version 2.
func (m *module) useVersion3() bool {
	m.differs = m.differs || !m.grain.second
	return !m.grain.second
}

// payments returns the number of places at which the function charges fuel.
func (f *function) payments() (n int) {
	for _, s := range f.scopes {
		if !s.gone && !f.folded {
			n++
		}
	}
	return n
}

// total returns the combined fuel cost of the function's scopes.
func (f *function) total() (weight int64) {
	for _, s := range f.scopes {
		weight += s.weight
	}
	return weight
}

// cached reports whether the function keeps the remaining fuel in a local instead of
// the global. A local is faster but occupies a register, so it pays off only if a
// short loop charges fuel on every iteration. A function with several results cannot
// use it, because caching wraps the body in a block with at most one result.
func (f *function) cached() bool {
	if f.folded || results(f.sig) > 1 {
		return false
	}
	for _, s := range f.scopes {
		if s.loop && !s.gone && s.count == nil && s.weight < f.m.grain.short {
			return true
		}
	}
	return false
}
