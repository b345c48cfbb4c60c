package gamelogic

import (
	"context"
	"errors"
	"fmt"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/edgereel/edgereel/gamelogic/internal/dirty"
	"github.com/edgereel/edgereel/gamelogic/meter"
)

// snapshot is a copy of all instance state that a step can change. Tables and data
// segments are not part of it, because the meter rejects instructions that change them.
type snapshot struct {
	memory  []byte
	globals []uint64
}

// ABIMinor returns the minor ABI version that the module declares.
func (m *Module) ABIMinor() uint32 { return m.minor }

// Advises reports whether the module exports a strategy; see Advise.
func (m *Module) Advises() bool { return m.advises }

// Fuel returns the fuel limit of a step and of each initialization call.
func (m *Module) Fuel() (perStep, perInit int64) { return m.fuelPerStep, m.fuelPerInit }

// instance is one instantiation of a module. Only the goroutine that acquired it may
// use it.
type instance struct {
	mod     api.Module
	mem     dirty.Memory
	play    api.Function
	advise  api.Function // nil if the module does not export edgereel_advise
	globals []api.MutableGlobal
	io      uint32

	fuel  api.MutableGlobal // remaining fuel; negative if the call ran out
	depth api.MutableGlobal // remaining stack slots; negative if calls nested too deeply
	level bool              // whether the stack budget (depth) is already full
	init  int64             // fuel limit of calls other than steps

	random []byte // bytes returned by random_get

	ctx   context.Context // passed to every call; see guestContext
	stack [1]uint64
	draws *Draws // draws of the running step, or nil
	limit int    // maximum draws of the running step
	fault *TrapError

	offers  uint32 // most recent mask of offered actions; the next field caches their names
	offered []string
}

// instantiate creates an instance in the module's initial state, m.pristine.
func (m *Module) instantiate(ctx context.Context) (*instance, error) {
	in, err := m.build(ctx)
	if err != nil {
		return nil, err
	}
	// A new instance of a module without WASI is already in its initial state. A WASI
	// instance is not: _initialize has not run, and package meter removed the data
	// segments from the binary. Copying the snapshot makes up for both.
	if m.profile == ProfileWASI && !in.adopt(&m.pristine) {
		in.close(ctx)
		return nil, refuse("the memory of a new instance cannot grow to its initialized size")
	}
	in.io = m.io
	return in, nil
}

// instanceConfig configures an anonymous instance with no start functions. It sets a
// dummy random source. Otherwise the engine would spend time seeding an unused
// generator for every instance.
func instanceConfig() wazero.ModuleConfig {
	return wazero.NewModuleConfig().WithName("").WithStartFunctions().WithRandSource(noEntropy{})
}

type noEntropy struct{}

func (noEntropy) Read([]byte) (int, error) { return 0, errNoEntropy }

var errNoEntropy = errors.New("gamelogic: an instance has no source of entropy")

// build makes an instance without calling anything in it.
func (m *Module) build(ctx context.Context) (*instance, error) {
	in := &instance{init: m.fuelPerInit, random: m.random}
	in.ctx = &guestContext{context.Background(), in}
	mod, err := m.engine.InstantiateModule(in.mem.Attach(ctx, len(m.pristine.memory)), m.code, instanceConfig())
	if err != nil {
		return nil, fmt.Errorf("%w: instantiate: %w", ErrRefusedModule, err)
	}
	in.mod, in.play = mod, mod.ExportedFunction("edgereel_play")
	in.advise = mod.ExportedFunction("edgereel_advise")
	for _, name := range m.globals {
		g, ok := mod.ExportedGlobal(name).(api.MutableGlobal)
		if !ok {
			in.close(ctx)
			return nil, refuse("mutable global %q cannot be reached", name)
		}
		in.globals = append(in.globals, g)
	}
	in.fuel, in.depth = in.globals[len(in.globals)-2], in.globals[len(in.globals)-1]
	in.globals = in.globals[:len(in.globals)-2] // refuel resets the other two
	return in, nil
}

// ask calls an export that has no parameters while the module is being loaded.
func (in *instance) ask(name string) (uint32, error) {
	in.refuel(in.init)
	res, err := in.mod.ExportedFunction(name).Call(in.ctx)
	if kind := in.spent(); err != nil && kind != KindTrap {
		return 0, fmt.Errorf("%w: call %s: %s", ErrRefusedModule, name, kind)
	}
	if err != nil {
		return 0, fmt.Errorf("%w: call %s: %w", ErrRefusedModule, name, err)
	}
	if len(res) == 0 {
		return 0, nil
	}
	return uint32(res[0]), nil
}

// refuel resets the fuel and stack budgets, and must precede every call into the
// module. A call that returns normally leaves the stack budget full, so that budget
// usually needs no reset.
func (in *instance) refuel(fuel int64) {
	in.fuel.Set(uint64(fuel))
	if !in.level {
		in.depth.Set(meter.StackSlots)
		in.level = true
	}
}

// spent determines whether a trap was caused by running out of fuel or stack. It reads
// the fuel and stack counters, which the metering code updates before it traps. The
// result therefore does not depend on how the engine reports the trap.
func (in *instance) spent() TrapKind {
	switch {
	case int64(in.fuel.Get()) < 0:
		return KindExhausted
	case int64(in.depth.Get()) < 0:
		return KindDepth
	}
	return KindTrap
}

func (in *instance) snapshot() snapshot {
	s := snapshot{memory: in.mem.Snapshot(), globals: make([]uint64, len(in.globals))}
	for i, g := range in.globals {
		s.globals[i] = g.Get()
	}
	return s
}

// restore resets the instance to the snapshot s. It returns false if the memory has
// grown.
func (in *instance) restore(s *snapshot) bool {
	for i, g := range in.globals {
		g.Set(s.globals[i])
	}
	return in.mem.Restore(s.memory)
}

// adopt copies another instance's snapshot into a new instance, growing its memory if
// necessary. It reports whether it succeeded.
func (in *instance) adopt(s *snapshot) bool {
	if _, ok := in.mod.Memory().Grow((uint32(len(s.memory)) - in.mem.Size()) / pageSize); !ok {
		return false
	}
	in.mem.Load(s.memory)
	return in.restore(s)
}

func (in *instance) close(ctx context.Context) {
	// The instance holds no host resources, so there is nothing to do about an error.
	_ = in.mod.Close(ctx)
}
