package meter

// A counted loop is charged once, before it starts, instead of on every iteration.
// Compilers translate "while (i < n)", where n is a local or a constant, to:
//
//	loop  local.get i  n  i32.lt  if …  local.get i  i32.const 1  i32.add  local.set i  br 1  end end
//
// Such a loop is a counted loop if all of the following hold:
//
//   - Nothing in the loop sets n.
//   - Inside the "if", every increment of i is immediately followed by a branch to the
//     loop header, and every such branch follows an increment.
//   - Nothing else sets i.
//
// Then i < n at every increment, so i cannot overflow. The body runs at most max(n -
// i, 0) times, and the condition is evaluated once more. If the loop has no other
// exit, it runs exactly that often, and the single charge equals the sum of the
// per-iteration charges.
//
// The iteration count has a static bound if n is a constant and either i starts at a
// constant or the comparison is unsigned. Small loops of that kind are charged as part
// of the enclosing scope.

// countedLoop tracks whether a loop has the form "while (i < n) { ...; i++ }" as its
// body is scanned. The fuel for all iterations of such a loop can be charged before it
// starts.
type countedLoop struct {
	at     int    // index of the loop in function.open
	scope  int    // index of the loop's scope
	i      uint32 // index of the counter local
	n      operand
	signed bool
	rounds int64 // static bound on the iterations, or -1 if unknown
	exact  bool  // the iteration bound is exact, unless the loop exits early
	broken bool  // the loop cannot be charged in advance
	leaves bool  // the loop may exit before i reaches n
	added  int   // offset after an increment whose branch has not been seen yet
	back   int   // offset after the last branch to the loop header
	closed bool  // the end of the loop's "if" has been seen
}

// operand is one side of a loop condition: a local or a constant.
type operand struct {
	local bool
	value int32 // the constant
	index uint32
}

// countTo checks whether a loop starts with the condition "i < n". r must be
// positioned after the loop's block type. It is passed by value, so the caller's
// position does not advance.
func countTo(r reader) (c countedLoop, ok bool) {
	first, second, op := readOperand(&r), readOperand(&r), r.Byte()
	switch op {
	case 0x48, 0x49: // lt_s, lt_u
	case 0x4a, 0x4b: // gt_s, gt_u
		first, second = second, first
	default:
		return countedLoop{}, false
	}
	if r.Byte() != 0x04 || r.Byte() != 0x40 || r.Err != nil || !first.local || first == second {
		return countedLoop{}, false
	}
	return countedLoop{i: first.index, n: second, signed: op&1 == 0}, true
}

func readOperand(r *reader) (o operand) {
	switch r.Byte() {
	case 0x20:
		return operand{local: true, index: r.U32()}
	case 0x41:
		return operand{value: r.Signed(5)}
	}
	r.Fail(errExtra)
	return o
}

// count starts tracking the loop at the given offset if it begins with "i < n",
// because its iteration count may then be known in advance. It must be called after
// the block type is read, and before the loop is added to f.scopes and f.open.
func (f *function) count(at int) {
	c, ok := countTo(f.r)
	if !ok {
		return
	}
	c.at, c.scope = len(f.open), len(f.scopes)
	c.rounds, c.exact = f.rounds(at, &c)
	f.counts = append(f.counts, c)
	f.edits = append(f.edits, edit{at: at, kind: editCount, what: uint32(c.scope), open: len(f.open)})
}

// rounds returns the maximum number of iterations of the loop at the given offset, or
// -1 if that is unknown.
func (f *function) rounds(at int, c *countedLoop) (n int64, exact bool) {
	start, known := f.startsAt(at, c.i)
	switch {
	case c.n.local:
		return -1, false
	case known && c.signed:
		return max(0, int64(c.n.value)-int64(start)), true
	case known:
		return max(0, int64(uint32(c.n.value))-int64(uint32(start))), true
	case !c.signed:
		return int64(uint32(c.n.value)), false
	}
	return -1, false
}

// startsAt returns the value of a local at the given offset. The value is known if the
// local has just been set to a constant, or still has its initial zero.
func (f *function) startsAt(at int, local uint32) (value int32, ok bool) {
	if f.past[1] >= 0 {
		r := reader{Data: f.r.Data[:at], At: f.past[1]}
		if o := readOperand(&r); !o.local && r.Byte() == 0x21 && r.U32() == local && r.Err == nil && r.At == at {
			return o.value, true
		}
	}
	return 0, int(local) >= params(f.sig) && f.loops == 0 && !f.set[local]
}

// assigned handles an instruction that sets a local. An enclosing "while (i < n)" loop
// can no longer be charged in advance if the instruction sets n, or changes i other
// than by a single increment.
func (f *function) assigned(at int, local uint32) {
	f.set[local] = true
	for k := range f.counts {
		c := &f.counts[k]
		switch {
		case c.n.local && c.n.index == local:
			c.broken = true
		case c.i == local:
			c.broken = c.broken || c.added != 0 || !f.addsOne(at, local)
			c.added = f.r.At
		}
	}
}

// addsOne reports whether the instruction at the given offset completes the sequence
// local = local + 1.
func (f *function) addsOne(at int, local uint32) bool {
	if f.r.Data[at] != 0x21 || f.past[0] < 0 {
		return false
	}
	r := reader{Data: f.r.Data[:at], At: f.past[0]}
	from, one := readOperand(&r), readOperand(&r)
	return from.local && from.index == local && !one.local && one.value == 1 && r.Byte() == 0x6a && r.Err == nil && r.At == at
}

// branched handles a branch to label at the given offset. For each enclosing "while (i
// < n)" loop, it records whether the branch exits the loop or starts the next
// iteration. A loop that repeats without incrementing i cannot be charged in advance.
func (f *function) branched(at int, label uint32) {
	for k := range f.counts {
		c := &f.counts[k]
		switch target := int64(len(f.open)) - 1 - int64(label); {
		case target > int64(c.at)+1: // the branch stays inside the loop body
		case target != int64(c.at):
			c.leaves = true // a branch to the end of the "if" also exits the loop
		case c.added == at && f.r.Data[at] == 0x0c && !c.closed:
			c.added, c.back = 0, f.r.At
		default:
			c.broken = true
		}
	}
}

// left handles a return instruction. It records that every enclosing "while (i < n)"
// loop may exit before i reaches n.
func (f *function) left() {
	for k := range f.counts {
		f.counts[k].leaves = true
	}
}

// otherwise handles an else instruction. If the else belongs to a loop's "if i < n",
// that loop's fuel cannot be charged in advance.
func (f *function) otherwise() {
	for k := range f.counts {
		c := &f.counts[k]
		c.broken = c.broken || len(f.open)-1 == c.at+1
	}
}

// ended handles the end of a block, which must already have been removed from f.open.
// If the block is a loop that has kept to the form "while (i < n) { ...; i++ }", ended
// records that its fuel can be charged in advance.
func (f *function) ended(at int) {
	for k := range f.counts {
		if c := &f.counts[k]; len(f.open) == c.at+1 && !c.closed {
			c.closed = true
			c.leaves = c.leaves || c.back != at
		}
	}
	last := len(f.counts) - 1
	if last < 0 || len(f.open) != f.counts[last].at {
		return
	}
	c := f.counts[last]
	f.counts = f.counts[:last]
	if !c.broken && c.added == 0 && c.back != 0 {
		f.scopes[c.scope].count = &c
	}
}

// settleLoops decides how to charge fuel for each loop whose iteration count is known
// on entry. It handles inner loops before outer ones. The fuel costs in f.scopes must
// already be computed.
func (f *function) settleLoops() {
	for i := len(f.scopes) - 1; i > 0; i-- {
		s := &f.scopes[i]
		if s.count == nil {
			continue
		}
		known := s.count.rounds >= 0
		all := s.weight * (s.count.rounds + 1)
		switch {
		case known && all <= f.m.grain.bounded:
			f.scopes[s.outer].weight += all
			s.weight, s.gone = 0, true
		case s.count.leaves && !(s.count.exact && all <= f.m.grain.left):
			s.count = nil // an early exit could make the advance charge far too high
		}
	}
}

// payCount emits code that charges fuel in advance for a whole "while (i < n)" loop.
// If weight is the cost of one iteration, the charge is:
//
//	weight × (max(n - i, 0) + 1)
func (c *coder) payCount(l *countedLoop, weight int64, trap uint64) {
	if l.exact {
		c.pay(weight*(l.rounds+1), trap)
		return
	}
	extend, less := byte(0xad), byte(0x49) // i64.extend_i32_u, i32.lt_u
	if l.signed {
		extend, less = 0xac, 0x48
	}
	n := func() {
		if l.n.local {
			c.op(0x20, uint64(l.n.index))
		} else {
			c.signed(0x41, int64(l.n.value))
		}
	}
	c.left()
	n()
	c.out = append(c.out, extend)
	c.op(0x20, uint64(l.i))
	c.out = append(c.out, extend, 0x7d) // i64.sub
	c.i64(weight)
	c.i64(0)
	c.op(0x20, uint64(l.i))
	n()
	c.out = append(c.out, less, 0x1b, 0x7e) // select i64.mul
	c.i64(weight)
	c.out = append(c.out, 0x7c) // i64.add
	c.settle(trap)
}
