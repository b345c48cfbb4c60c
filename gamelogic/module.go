package gamelogic

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"

	"github.com/tetratelabs/wazero"

	"github.com/edgereel/edgereel/gamelogic/internal/dirty"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/gamelogic/wasmread"
)

// Module is one loaded game: compiled code, its manifest and its instances.
type Module struct {
	host     *Host
	digest   [32]byte
	manifest *Manifest
	unclear  error
	profile  Profile
	engine   wazero.Runtime
	code     wazero.CompiledModule
	random   []byte          // bytes returned by random_get (ProfileWASI)
	data     []meter.Segment // data segments for the first instance (ProfileWASI)
	starts   bool            // whether it exports _initialize (ProfileWASI)
	globals  []string        // export names of the mutable globals; the meter's two come last
	pristine snapshot        // instance state at the start of every step
	io       uint32          // address of the I/O block

	names map[uint32]string // of the functions; nil without HostConfig.Diagnose

	minor                    uint32 // minor ABI version
	advises                  bool   // whether it exports edgereel_advise
	fuelPerStep, fuelPerInit int64
	meter                    uint16                                // meter version
	wasm                     []byte                                // original binary; kept only if earlier meter versions charge differently
	earlier                  [meter.Version]atomic.Pointer[Module] // the module under earlier meter versions, compiled on demand
	simulators               int                                   // number of open Simulators; guarded by host.mu
	gone                     chan struct{}                         // closed when Unload begins
	// The idle and spare channels form the instance pool, which has MaxPerModule
	// slots. A free slot is either a ready instance in m.idle, or an entry in m.spare
	// that permits creating an instance. A goroutine owns its instance until it
	// returns the slot.
	idle  chan *instance
	spare chan struct{}
	// unused is the lowest number of idle instances since the last call of evictIdle.
	// That many instances were not needed.
	unused atomic.Int64
}

// Digest returns the SHA-256 of the original, uninstrumented binary.
func (m *Module) Digest() [32]byte { return m.digest }

// Profile returns the module's profile, which its imports determine.
func (m *Module) Profile() Profile { return m.profile }

// Manifest returns the module's manifest. The caller must not modify it.
func (m *Module) Manifest() *Manifest { return m.manifest }

func newModule(ctx context.Context, h *Host, digest [32]byte, wasm []byte, version int) (_ *Module, err error) {
	cache := meteredCache{h.cfg.CompileCacheDir, version}
	code, report, known := cache.get(digest)
	if !known {
		if code, report, err = metered(wasm, version); err != nil {
			return nil, err
		}
	}
	m := &Module{host: h, digest: digest, gone: make(chan struct{}), meter: uint16(report.Version)}
	if report.Version > meter.Oldest {
		m.wasm = wasm
	}
	if h.cfg.Diagnose {
		m.names = wasmread.FunctionNames(wasm)
	}
	m.idle, m.spare = make(chan *instance, h.cfg.MaxPerModule), make(chan struct{}, h.cfg.MaxPerModule)
	m.globals = append(report.Globals, meter.FuelExport, meter.StackExport)
	m.profile, m.data = Profile(report.Profile), report.Data
	m.fuelPerStep, m.fuelPerInit = m.profile.budgets(&h.cfg)
	if m.profile == ProfileWASI {
		m.random = wasiStream(digest)
		_, m.starts = report.Exports["_initialize"]
	}
	if m.engine, err = h.engine(ctx, m.profile); err != nil {
		return nil, err
	}
	// The cache holds code without these changes, so that all releases can share it. The engine
	// finds its native code by the hash of the changed code, so it cannot reuse a faulty version.
	tracked, err := dirty.Instrument(code, uint32(m.profile.limits().MemoryPages), h.faults())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefusedModule, err)
	}
	if m.code, err = m.engine.CompileModule(ctx, tracked); err != nil {
		return nil, fmt.Errorf("%w: compile: %w", ErrRefusedModule, err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, m.code.Close(ctx))
		}
	}()
	if err = m.initialize(ctx); err != nil {
		return nil, err
	}
	for range h.cfg.MaxPerModule {
		m.spare <- struct{}{}
	}
	if !known {
		cache.put(digest, code, report)
	}
	return m, nil
}

// faults returns the faults of the engine that modules must avoid. The interpreter runs the
// original instructions, so that a comparison with it also checks their replacements.
func (h *Host) faults() dirty.Faults {
	if h.cfg.Interpreter {
		return 0
	}
	return dirty.FaultsOn(runtime.GOARCH)
}

// initialize starts a temporary instance, saves its initial state in m.pristine, and
// then reads the ABI version and manifest from it. All later instances start from the
// saved state, so they do not run _initialize.
func (m *Module) initialize(ctx context.Context) error {
	in, err := m.build(ctx)
	if err != nil {
		return err
	}
	defer in.close(ctx)
	for _, d := range m.data {
		if !in.mem.Write(d.Offset, d.Bytes) {
			return refuse("a data segment of %d bytes at %d lies outside the memory", len(d.Bytes), d.Offset)
		}
	}
	m.data = nil // part of the snapshot now
	if m.starts {
		if _, err := in.ask("_initialize"); err != nil {
			return err
		}
	}
	m.pristine = in.snapshot()
	if m.io, err = in.ask("edgereel_io"); err != nil {
		return err
	}
	if m.io%8 != 0 || uint64(m.io)+ioSize > uint64(in.mem.Size()) {
		return refuse("the I/O block at %d is misaligned or outside the memory", m.io)
	}
	if !in.restore(&m.pristine) {
		return refuse("edgereel_io grows the memory")
	}
	in.io = m.io
	minor, err := in.ask("edgereel_abi_1")
	if err != nil {
		return err
	}
	if minor > abiMinor {
		return refuse("ABI minor version %d, but this host supports up to %d", minor, abiMinor)
	}
	m.minor, m.advises = minor, in.advise != nil
	if minor < 1 && in.advise != nil {
		return refuse("it exports edgereel_advise, which requires ABI minor version 1, but declares version %d", minor)
	}
	n, err := in.ask("edgereel_manifest")
	if err != nil {
		return err
	}
	if n == 0 || n > outputSize {
		return refuse("a manifest of %d bytes is empty or too large", n)
	}
	b, ok := in.mem.Read(in.io+outputOffset, n)
	if !ok {
		return refuse("the manifest lies outside the memory")
	}
	m.manifest, err = readManifest(b)
	m.unclear = checkUnambiguous(b)
	return err
}

// Unclear returns an error if the manifest is ambiguous JSON, for example because of a
// duplicate key. Such a module can still be played, but must not be accepted as a new
// release.
func (m *Module) Unclear() error { return m.unclear }

// acquire takes an instance from the pool. If none is idle, it creates one or waits.
func (m *Module) acquire(ctx context.Context) (*instance, error) {
	select {
	case <-m.host.closing:
		return nil, ErrClosed
	case <-m.gone:
		return nil, ErrUnloaded
	default:
	}
	select {
	case in := <-m.idle: // prefer an idle instance: it is warm, and a new one costs memory
		if err := ctx.Err(); err != nil {
			m.idle <- in
			return nil, fmt.Errorf("gamelogic: wait for an instance: %w", err)
		}
		m.used()
		return in, nil
	default:
	}
	select {
	case <-m.host.closing:
		return nil, ErrClosed
	case <-m.gone:
		return nil, ErrUnloaded
	case <-ctx.Done():
		return nil, fmt.Errorf("gamelogic: wait for an instance: %w", ctx.Err())
	case in := <-m.idle:
		m.used()
		return in, nil
	case <-m.spare:
		m.unused.Store(0)
	}
	in, err := m.instantiate(ctx)
	if err != nil {
		m.spare <- struct{}{}
		return nil, err
	}
	return in, nil
}

// release resets an instance and returns it to the pool. If the instance cannot be
// reused, release closes it and frees its pool slot for a new instance.
func (m *Module) release(ctx context.Context, in *instance, reusable bool) {
	if !reusable || !in.restore(&m.pristine) {
		in.close(ctx)
		m.spare <- struct{}{}
		return
	}
	m.idle <- in
}

// used updates m.unused after a step has taken an idle instance.
func (m *Module) used() {
	left := int64(len(m.idle))
	for {
		least := m.unused.Load()
		if left >= least || m.unused.CompareAndSwap(least, left) {
			return
		}
	}
}

// evictIdle frees the instances that no step has needed since the last call. Otherwise
// the memory allocated during a burst of play would never be released.
func (m *Module) evictIdle(ctx context.Context) {
	for i := range m.earlier {
		if e := m.earlier[i].Load(); e != nil {
			e.evictIdle(ctx)
		}
	}
	for n := m.unused.Swap(int64(len(m.idle))); n > 0; n-- {
		select {
		case in := <-m.idle:
			in.close(ctx)
			m.spare <- struct{}{}
		default:
			return
		}
	}
}

// drain waits for running steps by acquiring every slot of the pool, and frees the
// instances and the compiled code.
func (m *Module) drain(ctx context.Context) {
	for i := range m.earlier {
		if e := m.earlier[i].Load(); e != nil {
			e.drain(ctx)
		}
	}
	for range cap(m.idle) {
		select {
		case in := <-m.idle:
			in.close(ctx)
		case <-m.spare:
		}
	}
	_ = m.code.Close(ctx)
}
