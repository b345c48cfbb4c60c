package gamelogic

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/edgereel/edgereel/gamelogic/internal/dirty"
	"github.com/edgereel/edgereel/gamelogic/meter"
)

// HostConfig configures which modules a Host may run and their resource limits.
type HostConfig struct {
	// Allow is the initial allow-list of module SHA-256 digests. Host.Allow adds more.
	// No other module is loaded, because an untrusted binary must pass the release
	// checks before it is compiled here.
	Allow [][32]byte
	// CompileCacheDir is the directory that caches instrumented and compiled code
	// across restarts. If it is empty, nothing is cached. Its contents are executed as
	// native code without further checks, so protect it like the binary itself and
	// never copy it to another machine.
	CompileCacheDir string
	// FuelPerStep is the fuel limit of a step; 0 means the profile's default. It
	// determines which steps fail with KindExhausted, so every node and every replay
	// of a round must use the same value.
	FuelPerStep int64
	// FuelPerInit is the fuel limit of each call made while loading a module or
	// creating an instance; 0 means the profile's default.
	FuelPerInit int64
	// MaxPerModule limits the number of instances of a module, and therefore its
	// concurrent steps. Further steps wait for a free instance. 0 means twice
	// GOMAXPROCS.
	MaxPerModule int
	// Interpreter runs modules without compiling them, which is about fifty times
	// slower. The determinism check compares its results with the compiler's.
	Interpreter bool
	// Diagnose adds function names, a panic's message, the state and the draws to the error of a
	// failed step. Do not set it for real play, where errors must reveal none of those.
	Diagnose bool
}

// Default fuel limits. One unit is about one instruction or 16 bytes moved; see
// package meter.
const (
	DefaultFuelPerStep = 1_000_000
	DefaultFuelPerInit = 10_000_000

	DefaultWASIFuelPerStep = 10_000_000
	DefaultWASIFuelPerInit = 50_000_000
)

// Host compiles modules and pools their instances.
type Host struct {
	cfg     HostConfig
	engines map[Profile]wazero.Runtime // guarded by the loading semaphore once NewHost returns
	cache   wazero.CompilationCache    // nil if CompileCacheDir is empty
	loading chan struct{}              // semaphore that serializes Load and Unload
	closing chan struct{}              // closed when Close begins

	interprets bool

	mu       sync.Mutex // guards what follows; held for map reads and writes only
	allow    map[[32]byte]bool
	modules  map[[32]byte]*Module
	evicting sync.WaitGroup
	once     sync.Once
	done     error // result of Close, written once
}

// NewHost creates a Host with its own WebAssembly runtime. The caller must close it.
//
// The first call for each engine plays a few known steps, which takes milliseconds. If they
// come out wrong, every call for that engine returns an error that wraps ErrSelfTest.
func NewHost(ctx context.Context, cfg HostConfig) (*Host, error) {
	test := selfTestCompiler
	if cfg.Interpreter {
		test = selfTestInterpreter
	}
	interprets, err := test()
	if err != nil {
		return nil, err
	}
	h, err := newHost(ctx, cfg)
	if err != nil {
		return nil, err
	}
	h.interprets = interprets
	return h, nil
}

// Interprets reports whether the host runs modules in the interpreter. It does so even without
// HostConfig.Interpreter if the process may not map executable memory, or if the compiler does
// not support the CPU.
func (h *Host) Interprets() bool { return h.interprets }

func newHost(ctx context.Context, cfg HostConfig) (*Host, error) {
	if cfg.MaxPerModule < 0 {
		return nil, fmt.Errorf("gamelogic: MaxPerModule %d is negative", cfg.MaxPerModule)
	}
	if cfg.MaxPerModule == 0 {
		cfg.MaxPerModule = 2 * runtime.GOMAXPROCS(0)
	}
	if cfg.FuelPerStep < 0 || cfg.FuelPerInit < 0 {
		return nil, fmt.Errorf("gamelogic: FuelPerStep (%d) and FuelPerInit (%d) must not be negative", cfg.FuelPerStep, cfg.FuelPerInit)
	}
	h := &Host{
		cfg: cfg, allow: make(map[[32]byte]bool, len(cfg.Allow)),
		loading: make(chan struct{}, 1), closing: make(chan struct{}),
		engines: map[Profile]wazero.Runtime{}, modules: map[[32]byte]*Module{},
	}
	for _, d := range cfg.Allow {
		h.allow[d] = true
	}
	if cfg.CompileCacheDir != "" {
		cache, err := wazero.NewCompilationCacheWithDir(cfg.CompileCacheDir)
		if err != nil {
			return nil, fmt.Errorf("gamelogic: open the compile cache: %w", err)
		}
		h.cache = cache
	}
	if _, err := h.engine(ctx, ProfilePure); err != nil {
		return nil, errors.Join(err, h.closeEngines(ctx))
	}
	h.evicting.Go(h.evictIdle)
	return h, nil
}

// evictInterval is how often idle instances are evicted. An unused instance survives
// for one to two intervals.
const evictInterval = 2 * time.Minute

// evictIdle periodically frees idle instances until the host is closed.
func (h *Host) evictIdle() {
	tick := time.NewTicker(evictInterval)
	defer tick.Stop()
	for {
		select {
		case <-h.closing:
			return
		case <-tick.C:
		}
		h.mu.Lock()
		modules := slices.Collect(maps.Values(h.modules))
		h.mu.Unlock()
		for _, m := range modules {
			m.evictIdle(context.Background())
		}
	}
}

// engine returns the runtime for a profile, creating it on first use.
func (h *Host) engine(ctx context.Context, p Profile) (wazero.Runtime, error) {
	if e, ok := h.engines[p]; ok {
		return e, nil
	}
	rc := wazero.NewRuntimeConfig()
	if h.cfg.Interpreter {
		rc = wazero.NewRuntimeConfigInterpreter()
	}
	rc = rc.WithMemoryLimitPages(uint32(p.limits().MemoryPages) + dirty.TablePages).WithCoreFeatures(p.features())
	if h.cache != nil {
		rc = rc.WithCompilationCache(h.cache)
	}
	e := wazero.NewRuntimeWithConfig(ctx, rc)
	err := exportDraws(ctx, e)
	if err == nil && p == ProfileWASI {
		err = exportWASI(ctx, e)
	}
	if err != nil {
		return nil, errors.Join(err, e.Close(ctx))
	}
	h.engines[p] = e
	return e, nil
}

// exportDraws registers the host module from which guests import the draw functions.
func exportDraws(ctx context.Context, engine wazero.Runtime) error {
	i32 := api.ValueTypeI32
	_, err := engine.NewHostModuleBuilder("edgereel").
		NewFunctionBuilder().
		WithGoFunction(api.GoFunc(hostDraw), []api.ValueType{i32}, []api.ValueType{i32}).
		Export("draw").
		NewFunctionBuilder().
		WithGoFunction(api.GoFunc(hostDrawMany), []api.ValueType{i32, i32, i32}, nil).
		Export("draw_many").
		Instantiate(ctx)
	if err != nil {
		return fmt.Errorf("gamelogic: build the draw functions: %w", err)
	}
	return nil
}

// Allow adds a digest to the allow-list. The host trusts allowed modules, so the
// module must already have passed the release checks.
func (h *Host) Allow(digest [32]byte) {
	h.mu.Lock()
	h.allow[digest] = true
	h.mu.Unlock()
}

func (h *Host) allowed(digest [32]byte) error {
	h.mu.Lock()
	ok := h.allow[digest]
	h.mu.Unlock()
	if !ok {
		return fmt.Errorf("%w: %s", ErrNotAllowed, hex.EncodeToString(digest[:]))
	}
	return nil
}

// Load validates, compiles and initializes a module. Loading the same bytes again
// returns the same *Module. Load returns ErrNotAllowed if the digest is not on the
// allow-list, and an error that wraps ErrRefusedModule if the module violates ABI v1.
func (h *Host) Load(ctx context.Context, wasm []byte) (*Module, error) {
	digest := sha256.Sum256(wasm)
	if err := h.allowed(digest); err != nil {
		return nil, err
	}
	if err := h.takeLoading(ctx); err != nil {
		return nil, err
	}
	defer func() { <-h.loading }()
	if m := h.Module(digest); m != nil {
		return m, nil
	}
	if err := h.allowed(digest); err != nil { // Unload may have run while we waited
		return nil, err
	}
	m, err := newModule(ctx, h, digest, wasm, meter.Version)
	if err != nil {
		return nil, fmt.Errorf("load module %s: %w", hex.EncodeToString(digest[:6]), err)
	}
	h.mu.Lock()
	h.modules[digest] = m
	h.mu.Unlock()
	return m, nil
}

// takeLoading acquires the loading semaphore.
func (h *Host) takeLoading(ctx context.Context) error {
	select {
	case <-h.closing:
		return ErrClosed
	case <-ctx.Done():
		return fmt.Errorf("gamelogic: wait to load a module: %w", ctx.Err())
	case h.loading <- struct{}{}:
	}
	select {
	case <-h.closing: // the select above can take the semaphore even after Close
		<-h.loading
		return ErrClosed
	default:
		return nil
	}
}

// Unload removes a module from the allow-list. If the module is loaded, Unload waits
// for its running steps, which the fuel limit keeps short, and frees its code and
// instances. Later steps, and steps still waiting for an instance, fail with
// ErrUnloaded. If the module has an open Simulator, Unload changes nothing and returns
// ErrInUse.
func (h *Host) Unload(ctx context.Context, digest [32]byte) error {
	if err := h.takeLoading(ctx); err != nil {
		return err
	}
	defer func() { <-h.loading }()
	h.mu.Lock()
	m := h.modules[digest]
	if m != nil && m.simulators > 0 {
		h.mu.Unlock()
		return fmt.Errorf("%w: %s", ErrInUse, hex.EncodeToString(digest[:]))
	}
	delete(h.allow, digest)
	delete(h.modules, digest)
	h.mu.Unlock()
	if m != nil {
		close(m.gone)
		m.drain(context.WithoutCancel(ctx))
	}
	return nil
}

// addSimulator registers a Simulator for m. It fails if m is no longer loaded.
func (h *Host) addSimulator(m *Module) error {
	select {
	case <-h.closing:
		return ErrClosed
	default:
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.modules[m.digest] != m {
		return ErrUnloaded
	}
	m.simulators++
	return nil
}

func (h *Host) removeSimulator(m *Module) {
	h.mu.Lock()
	m.simulators--
	h.mu.Unlock()
}

// Module returns the loaded module with the given digest, or nil if there is none.
func (h *Host) Module(digest [32]byte) *Module {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.modules[digest]
}

// Close rejects new work, waits for running steps and frees all resources. The caller
// must close all Simulators first. Close is idempotent.
func (h *Host) Close() error {
	h.once.Do(func() {
		close(h.closing)
		h.evicting.Wait()
		h.loading <- struct{}{} // wait for a running Load and block later ones
		h.mu.Lock()
		modules := h.modules
		h.modules = map[[32]byte]*Module{}
		h.mu.Unlock()
		ctx := context.Background()
		for _, m := range modules {
			m.drain(ctx)
		}
		h.done = h.closeEngines(ctx)
	})
	return h.done
}

func (h *Host) closeEngines(ctx context.Context) error {
	var err error
	for _, e := range h.engines {
		err = errors.Join(err, e.Close(ctx))
	}
	if h.cache != nil {
		err = errors.Join(err, h.cache.Close(ctx))
	}
	if err != nil {
		return fmt.Errorf("gamelogic: close the engine: %w", err)
	}
	return nil
}
