package gamelogic

// Script supplies scripted draws for many steps of an enumeration without allocating
// for each step. It is not safe for concurrent use.
type Script struct{ d Draws }

// NewScript makes a Script that has no values yet.
func NewScript() *Script { return &Script{} }

// Step returns draws that yield the given values in order, like NewScriptedDraws. The
// result of the previous call becomes invalid. The caller must not modify the slice until
// the step has been played.
func (x *Script) Step(values []uint32) *Draws {
	x.d.script = script{values: values}
	x.d.log = x.d.log[:0]
	x.d.used = false
	return &x.d
}

// StepFunc is like Step, but calls draw for each value, which must be below the bound.
func (x *Script) StepFunc(draw func(bound uint32) uint32) *Draws {
	d := x.Step(nil)
	d.script.source = draw
	return d
}
