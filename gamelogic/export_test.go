package gamelogic

import "bytes"

// Inspect runs the checks and the rewriting of a binary, not its code.
func Inspect(wasm []byte) error {
	_, _, err := metered(wasm, 0)
	return err
}

// Restored prepares the instance as for a step, and reports whether all of its memory and
// globals then equal the snapshot.
func (s *Simulator) Restored() bool {
	if s.putBack() != nil {
		return false
	}
	for i, g := range s.in.globals {
		if g.Get() != s.m.pristine.globals[i] {
			return false
		}
	}
	memory, _ := s.in.mem.Read(0, s.in.mem.Size())
	return bytes.Equal(memory, s.m.pristine.memory)
}

// Idle is how many instances wait for a step.
func (m *Module) Idle() int { return len(m.idle) }

// SelfTest plays the known steps again.
var SelfTest = selfTest
