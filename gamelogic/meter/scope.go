package meter

// scope is a region of code that is charged at a single point. Control passes that
// point before each execution of any instruction in the scope.
type scope struct {
	weight int64
	loop   bool
	// outer is the scope that was current where this one begins. If this scope is too
	// small for its own charge, it is merged into outer.
	outer  int
	merged int64        // total weight of the scopes merged into this one
	gone   bool         // this scope is charged as part of outer
	count  *countedLoop // set for a counted loop that is charged in advance
}

// grain holds the thresholds that set the granularity of charges. Changing one, like
// changing a weight, requires a new meter version.
type grain struct {
	scope int64 // weight at which a scope is split after the end of a block
	least int64 // minimum weight of a scope with its own charge
	fold  int64 // maximum weight of a function that is charged to its callers
	// bounded is the maximum weight, over all iterations, of a loop that is charged as
	// part of the enclosing scope.
	bounded int64
	left    int64 // maximum advance charge for a loop that may exit early
	short   int64 // loops below this weight cache the fuel in a local
	bulks   int   // maximum bulk instructions in a function that charges them inline
	// second reproduces meter version 2, including its missing charges.
	second bool
}

// grainOf returns the thresholds for the given limits. A module with a language
// runtime gets smaller scopes, because each of its functions is one large loop around
// all the points at which a goroutine can resume.
func grainOf(limits *Limits) grain {
	g := grain{scope: 256, least: 16, fold: 256, bounded: 1024, left: 4096, short: 28, bulks: 8}
	if limits.Floats {
		g.scope, g.least = 64, 8
	}
	g.second = limits.Version == 2
	return g
}

// begin starts a scope that is charged at the current offset. open is the number of
// enclosing blocks.
func (f *function) begin(s scope, open int) (index int) {
	f.scopes = append(f.scopes, s)
	f.edits = append(f.edits, edit{at: f.r.at, kind: editCharge, what: uint32(len(f.scopes) - 1), open: open})
	return len(f.scopes) - 1
}

// rejoin is called after the end of a block, and starts a new scope if the current one
// is already heavy. This is safe because the rest of the enclosing block can be
// reached only from here. It limits how much is charged for code that a branch may
// skip.
func (f *function) rejoin() {
	if len(f.open) == 0 {
		return
	}
	top := len(f.open) - 1
	if outer := f.open[top]; f.scopes[outer].weight >= f.m.grain.scope {
		f.open[top] = f.begin(scope{outer: outer}, len(f.open))
	}
}

// join merges small scopes into their outer scopes. It cannot merge into a loop whose
// total weight has already been moved to the enclosing scope, because the added weight
// would never be charged.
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

// repeats reports whether any loop still needs its own charge.
func (f *function) repeats() bool {
	for _, s := range f.scopes {
		if s.loop && !s.gone {
			return true
		}
	}
	return false
}

// paysInRounds reports whether a scope with its own charge lies inside one without,
// such as a loop that is charged in advance. The inner scope may run many times per
// call, so the function must not be folded (charged once, at its call site).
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

// payments returns the number of charge points in the function.
func (f *function) payments() (n int) {
	for _, s := range f.scopes {
		if !s.gone && !f.folded {
			n++
		}
	}
	return n
}

// total returns the combined weight of the function's scopes.
func (f *function) total() (weight int64) {
	for _, s := range f.scopes {
		weight += s.weight
	}
	return weight
}

// cached reports whether the function keeps the fuel in a local. That is only worth a
// register if a short loop is charged on every iteration. Functions with several
// results are excluded, because the body is wrapped in a block with at most one
// result.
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
