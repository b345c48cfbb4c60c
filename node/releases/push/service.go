package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

// Registry stores studios and releases. [registry.Service] implements it. Submit fails
// with *registry.Refusal or *registry.Error. After it succeeds, State includes the
// operation.
type Registry interface {
	State() *registry.State
	Submit(ctx context.Context, op registry.Op) (registry.Result, error)
	NewID() (string, error)
}

// Config configures a Service.
type Config struct {
	Blobs    *blobs.Store
	Registry Registry
	Gate     Gate
	// Rounds and MaxRounds are the minimum and maximum number of game rounds to
	// simulate per bet mode. They default to 1,000,000 and 400,000,000. The minimum is
	// scaled down if MarginRTP exceeds 0.005. If a mode's RTP cannot be computed
	// exactly, simulation continues past the minimum until it could detect a shortfall
	// of MarginRTP.
	Rounds, MaxRounds uint64
	// MarginRTP is the RTP shortfall that a check must detect, as a decimal. Empty
	// means 0.005.
	MarginRTP string
	// FloorRTP is the minimum RTP that this cluster accepts for a mode, as a decimal.
	// Empty means no minimum.
	FloorRTP string
	// MaxWrites limits the number of concurrent chunk writes. The default is 8.
	MaxWrites int
	// Quota limits the uploads of each [Caller] with a Tenant.
	Quota Quota
	// AwaitTables, if set, returns an error unless every voter can store a table of the given size.
	AwaitTables func(ctx context.Context, sizeBytes int64) error
	// Background describes the checks, which play as many rounds as a game needs. MaxRounds limits
	// only what a push may ask for.
	Background Background
	// Fetch, if set, downloads a report that another node wrote.
	Fetch func(context.Context, blobs.Digest) error
	// Rand generates the seeds of checks, which a module must not be able to predict.
	Rand io.Reader
	// Now is the clock used to expire uploads. If it is nil, time.Now is used.
	Now    func() time.Time
	Logger *slog.Logger
}

// Defaults of Config.
const (
	DefaultRounds    = 1_000_000
	DefaultMaxWrites = 8
)

const (
	// tellEvery is the maximum interval between messages on a push stream.
	tellEvery = 2 * time.Second
	// retryAfter is the retry delay suggested to a caller when the node is busy. It is
	// much shorter than a check, because the running check may finish at any time.
	retryAfter = 5 * time.Second
)

// Service handles uploads and pushes on one node. Its two channels are semaphores that
// limit concurrent child processes and chunk writes.
type Service struct {
	cfg     Config
	running chan struct{}
	writing chan struct{}
	keep    *keeper
	tenants *tenants
	order   *chunkOrder
}

// New returns a Service. It needs no Close, because all work is tied to the context of
// a call.
func New(cfg Config) (*Service, error) {
	if cfg.Blobs == nil || cfg.Registry == nil || cfg.Gate == nil || cfg.Rand == nil || cfg.Logger == nil {
		return nil, errors.New("open push: Blobs, Registry, Gate, Rand and Logger must be set")
	}
	cfg.Rounds = cmp.Or(cfg.Rounds, DefaultRounds)
	cfg.MaxRounds = cmp.Or(cfg.MaxRounds, gate.DefaultMaxRounds)
	cfg.MaxWrites = cmp.Or(cfg.MaxWrites, DefaultMaxWrites)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	tenants := &tenants{uploads: map[string]map[blobs.Digest]*upload{}}
	keep, err := newKeeper(&cfg, tenants.forget)
	if err != nil {
		return nil, fmt.Errorf("open push: %w", err)
	}
	return &Service{cfg: cfg, running: make(chan struct{}, 1), writing: make(chan struct{}, cfg.MaxWrites), keep: keep, tenants: tenants, order: &chunkOrder{}}, nil
}
