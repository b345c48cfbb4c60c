package releases

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/wallet"
)

// Registry provides the desired state. [registry.Service] implements it.
type Registry interface {
	// Changed returns the current state and a channel that is closed when the state
	// changes.
	Changed() (*registry.State, <-chan struct{})
	AwaitLead(ctx context.Context) (leads bool, _ error)
	Submit(ctx context.Context, op registry.Op) (registry.Result, error)
}

// Fetcher downloads blobs from other nodes. [transport.Bulk] implements it.
type Fetcher interface {
	Fetch(ctx context.Context, node string, digest [32]byte, offset int64, take func(size, offset int64, data []byte) error) error
}

// Shard is this node's replica of a shard. [consensus.Group] implements it.
type Shard interface {
	Shard() uint32
	Leads() bool
	View(fn func(*wallet.Shard))
	Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error)
}

// Metrics records the state of modules. Its methods must not block.
type Metrics interface {
	// Modules sets the numbers of loaded and missing modules.
	Modules(loaded, missing int)
	// ModuleDamaged counts a corrupt module or document.
	ModuleDamaged()
}

// Builtin is a game embedded in the binary.
type Builtin struct {
	Wasm []byte
	// Par is the game's PAR sheet. It may be empty.
	Par []byte
	// TablePath, if set, is a table that is played from that file, in place of Wasm and Par.
	// Other nodes cannot fetch it.
	TablePath string
}

// BuiltinStudio is the studio that owns the built-in games.
const BuiltinStudio = "edgereel"

// Config configures a Service. Builtin, Hold, Stakes, VerifyEvery and ModuleWait are
// optional.
type Config struct {
	Node     string
	Host     *gamelogic.Host
	Blobs    *blobs.Store
	Registry Registry
	Fetch    Fetcher
	// Peers returns the other live nodes, in order of preference.
	Peers func() []string
	// Hold returns the files that this node must fetch. The default is [registry.State.Hold].
	Hold func(*registry.State) registry.Hold
	// Builtin lists the embedded games, which New loads.
	Builtin []Builtin
	// MaxStakeMinor is the maximum stake in the catalogue updates that this node
	// proposes.
	MaxStakeMinor int64
	// Stakes overrides MaxStakeMinor for individual currencies and brands. The minimum
	// stake always comes from the game.
	Stakes  []wallet.StakeLimit
	Now     func() time.Time
	Metrics Metrics
	Logger  *slog.Logger
	// VerifyEvery is how often each file is compared with its digest; the
	// default is 24 h.
	VerifyEvery time.Duration
	// ModuleWait is how long to delay switching a shard to a new release while this
	// node lacks a module of that release. The default is 15 s.
	ModuleWait time.Duration
}

// Intervals, timeouts and the number of install workers.
const (
	lookEvery     = time.Second
	installers    = 3
	fetchStall    = 10 * time.Minute
	retryLeast    = time.Second
	retryMost     = 30 * time.Second
	submitTimeout = 5 * time.Second
)

// Service holds a node's loaded games and keeps its shards in sync with the registry.
// mu guards the maps and is never held during I/O.
type Service struct {
	cfg        Config
	builtin    map[blobs.Digest][]byte
	tablePaths map[blobs.Digest]string
	founded    []registry.Release
	loading    atomic.Bool

	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	wake   chan struct{}

	mu      sync.Mutex
	loaded  map[blobs.Digest]*loaded
	wanted  map[blobs.Digest]bool
	have    map[blobs.Digest]bool
	trouble map[blobs.Digest]string
	shards  []Shard
	// failures counts the failed attempts to load a game since its last successful install.
	failures map[blobs.Digest]int
	// fetching holds a channel for each running download, which is closed when it ends.
	fetching map[blobs.Digest]chan struct{}
}

// loaded is a game that steps can be played on.
type loaded struct {
	game gamelogic.Game
	// file is the open outcome table of the game. It is nil for a WebAssembly module.
	file       *table.File
	verifiedAt time.Time
	// idleRounds counts the calls of unloadIdle since the game was last needed or used.
	idleRounds int
}

// New returns a Service with the built-in games loaded. Call Start to begin the
// background work.
func New(ctx context.Context, cfg Config) (*Service, error) {
	switch {
	case cfg.Node == "" || cfg.Host == nil || cfg.Blobs == nil || cfg.Registry == nil || cfg.Fetch == nil || cfg.Peers == nil:
		return nil, errors.New("open releases: Node, Host, Blobs, Registry, Fetch and Peers must be set")
	case cfg.Now == nil || cfg.Metrics == nil || cfg.Logger == nil || cfg.MaxStakeMinor <= 0:
		return nil, errors.New("open releases: a clock, metrics, a logger and MaxStakeMinor must be set")
	}
	if cfg.Hold == nil {
		cfg.Hold = (*registry.State).Hold
	}
	if cfg.VerifyEvery <= 0 {
		cfg.VerifyEvery = 24 * time.Hour
	}
	if cfg.ModuleWait <= 0 {
		cfg.ModuleWait = 15 * time.Second
	}
	s := &Service{
		cfg: cfg, builtin: map[blobs.Digest][]byte{}, wake: make(chan struct{}, 1),
		tablePaths: map[blobs.Digest]string{}, fetching: map[blobs.Digest]chan struct{}{}, failures: map[blobs.Digest]int{},
		loaded: map[blobs.Digest]*loaded{}, wanted: map[blobs.Digest]bool{}, have: map[blobs.Digest]bool{}, trouble: map[blobs.Digest]string{},
	}
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	for _, b := range cfg.Builtin {
		if err := s.loadBuiltin(ctx, b); err != nil {
			s.cancel()
			return nil, fmt.Errorf("open releases: %w", err)
		}
	}
	return s, nil
}

// Start launches the goroutines that install blobs, verify them and reconcile the
// shards.
func (s *Service) Start(shards []Shard) {
	s.mu.Lock()
	s.shards = shards
	s.mu.Unlock()
	s.wg.Go(func() { newInstaller(s).run(s.ctx) })
	s.wg.Go(func() { s.verify(s.ctx) })
	s.wg.Go(func() { s.found(s.ctx) })
	for _, shard := range shards {
		s.wg.Go(func() { newReconciler(s, shard).run(s.ctx) })
	}
}

// Close stops all goroutines and waits for them. It does not close the host or the
// blob store.
func (s *Service) Close() error {
	s.cancel()
	s.wg.Wait()
	s.mu.Lock()
	open := slices.Collect(maps.Values(s.loaded))
	s.loaded = map[blobs.Digest]*loaded{}
	s.mu.Unlock()
	var err error
	for _, l := range open {
		if l.file != nil {
			err = errors.Join(err, l.file.Close())
		}
	}
	return err
}

// Game returns the game with the given digest, or nil if it is not loaded or its file
// has failed a read.
func (s *Service) Game(digest [32]byte) gamelogic.Game {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.loaded[digest]; l != nil && l.file.Err() == nil {
		l.idleRounds = 0
		return l.game
	}
	return nil
}

// AwaitGame is like Game, but loads a retired version, and waits while the game is being installed,
// which can take minutes for a table. One failed attempt does not end the wait, because that is how
// a corrupt file is found and replaced.
func (s *Service) AwaitGame(ctx context.Context, digest [32]byte) gamelogic.Game {
	if g := s.Game(digest); g != nil {
		return g
	}
	if state, _ := s.cfg.Registry.Changed(); !s.WantPlayed(digest) && !s.needed(state)[digest] {
		return s.Game(digest)
	}
	for {
		s.mu.Lock()
		failures := s.failures[digest]
		s.mu.Unlock()
		if g := s.Game(digest); g != nil || failures > 1 || s.ctx.Err() != nil || !wait.For(ctx, lookEvery/50) {
			return g
		}
	}
}

// WantPlayed is like Want for a game that has been in play. It reports false for any other.
func (s *Service) WantPlayed(digest wallet.Hash) bool {
	state, _ := s.cfg.Registry.Changed()
	played := slices.ContainsFunc(state.ReleasesOfModule(registry.Digest(digest)), func(r *registry.Release) bool { return r.Played })
	if played {
		s.Want(digest)
	}
	return played
}

// Want asks the installer to load a game. It does not block.
func (s *Service) Want(digest wallet.Hash) {
	s.mu.Lock()
	fresh := !s.wanted[blobs.Digest(digest)]
	s.wanted[blobs.Digest(digest)] = true
	s.mu.Unlock()
	if fresh {
		s.wakeInstaller()
	}
}

// wakeInstaller makes the installer check for missing blobs now.
func (s *Service) wakeInstaller() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// OpenBulk serves blobs to other nodes.
func (s *Service) OpenBulk(digest [32]byte) (transport.BulkBlob, int64, error) {
	return BulkSource{s.cfg.Blobs}.OpenBulk(digest)
}

// BulkSource serves a store's blobs to other nodes.
type BulkSource struct{ Blobs *blobs.Store }

// OpenBulk opens a blob without verifying it. The receiving node checks the digest.
func (b BulkSource) OpenBulk(digest [32]byte) (transport.BulkBlob, int64, error) {
	f, err := b.Blobs.Open(digest)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

// Module is the status of a game on this node.
type Module struct {
	Digest blobs.Digest
	Loaded bool
	// Trouble is the error of the last attempt to install the game, if any.
	Trouble string
	// Verified is when the file was last checked against its digest. It is zero if the
	// game is not loaded.
	Verified time.Time
}

// maxListedFiles limits the entries of Status for files that no round needs now. A new voter can
// lack more of them than a response holds.
const maxListedFiles = 100

// Status returns the loaded games, those that are yet to be loaded, and some of the failed installs
// and of the retired versions that this node has not stored yet. It is sorted by digest.
func (s *Service) Status() []Module {
	state, _ := s.cfg.Registry.Changed()
	all := map[blobs.Digest]Module{}
	for d := range s.needed(state) {
		all[d] = Module{Digest: d}
	}
	s.mu.Lock()
	for d, l := range s.loaded {
		all[d] = Module{Digest: d, Loaded: true, Verified: l.verifiedAt}
	}
	trouble, have := maps.Clone(s.trouble), maps.Clone(s.have)
	s.mu.Unlock()
	limit := len(all) + maxListedFiles
	for d, text := range trouble {
		if m, listed := all[d]; listed || len(all) < limit {
			m.Digest, m.Trouble = d, text
			all[d] = m
		}
	}
	for _, module := range s.cfg.Hold(state).Modules {
		d := blobs.Digest(module)
		if _, listed := all[d]; !listed && len(all) < limit && !have[d] && !s.cfg.Blobs.Has(d) {
			all[d] = Module{Digest: d}
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b Module) int { return slices.Compare(a.Digest[:], b.Digest[:]) })
}

// troubled records a blob's latest error for Status to report. An empty text clears
// the error.
func (s *Service) troubled(d blobs.Digest, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if text == "" {
		delete(s.trouble, d)
	} else {
		s.trouble[d] = text
	}
}

// replicas returns the shards that were passed to Start or Reconcile.
func (s *Service) replicas() []Shard {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shards
}

// Builtins returns the loaded built-in games in the order of Config.Builtin.
func (s *Service) Builtins() []gamelogic.Game {
	var list []gamelogic.Game
	for _, r := range s.founded {
		if g := s.Game(r.Module); g != nil {
			list = append(list, g)
		}
	}
	return list
}
