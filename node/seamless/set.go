// Package wallets connects a voter to the wallet servers of seamless operators. Each operator has
// its own limits, so that a slow or broken wallet harms no other.
package seamless

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"
	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/pam"
)

// Metrics receives the outcome of each call: "ok", "refused" or "failed".
type Metrics interface {
	WalletCalled(operator, call, result string, took time.Duration)
}

// Set holds a Link for each configured operator. Get is safe for concurrent use.
type Set struct {
	// Transport, if set, replaces the network.
	Transport http.RoundTripper
	Metrics   Metrics
	Tracer    trace.Tracer
	Now       func() time.Time
	Log       *slog.Logger

	settings atomic.Pointer[[]config.SeamlessWallet]
	links    atomic.Pointer[map[string]*Link]
}

// Get returns an operator's link, or nil.
func (s *Set) Get(operator string) *Link {
	if links := s.links.Load(); links != nil {
		return (*links)[operator]
	}
	return nil
}

// Configure replaces the links, and reads their files. If it cannot read an operator's files, it
// logs that and keeps the operator's previous link, so that one operator cannot stop a voter.
func (s *Set) Configure(list []config.SeamlessWallet) {
	s.settings.Store(&list)
	next := map[string]*Link{}
	links, errs := make([]*Link, len(list)), make([]error, len(list))
	var opening sync.WaitGroup // many operators' files can be on one hung mount
	for i, cfg := range list {
		opening.Go(func() {
			links[i], errs[i] = stall.OnFile(context.Background(), cfg.KeyFile, func() (*Link, error) { return s.open(cfg) })
		})
	}
	opening.Wait()
	for i, cfg := range list {
		link, err := links[i], errs[i]
		if err != nil {
			s.Log.Error("cannot use a seamless wallet's settings; correct them and reload the node", "operator", cfg.Operator, "error", err)
			link = s.Get(cfg.Operator)
		}
		if link != nil {
			next[cfg.Operator] = link
		}
	}
	if old := s.links.Swap(&next); old != nil {
		for _, link := range *old {
			link.client.Close()
		}
	}
}

// Reload reads the files of the last call to Configure again.
func (s *Set) Reload() { s.Configure(*s.settings.Load()) }

// Check returns the reason why Configure could not use an operator's files. If they are fine, but
// Configure has left the operator without a link, Check adds one. A mount may just have been slow.
func (s *Set) Check(cfg config.SeamlessWallet) error {
	link, err := s.open(cfg)
	for err == nil {
		old := s.links.Load()
		if (*old)[cfg.Operator] != nil || !slices.Contains(*s.settings.Load(), cfg) {
			break
		}
		next := maps.Clone(*old)
		if next[cfg.Operator] = link; s.links.CompareAndSwap(old, &next) {
			s.Log.Info("a seamless wallet's files have become usable", "operator", cfg.Operator)
			break
		}
	}
	return err
}

// Close closes the idle connections.
func (s *Set) Close() error {
	s.Configure(nil)
	return nil
}

func (s *Set) open(cfg config.SeamlessWallet) (*Link, error) {
	key, err := pam.ReadKey(cfg.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("read key_file: %w", err)
	}
	client, err := pam.NewClient(pam.Config{
		URL: cfg.URL, Key: key, Provider: strings.TrimSpace(cfg.Provider), CAFile: cfg.CAFile, Timeout: cfg.Timeout(), Transport: s.Transport,
	})
	if err != nil {
		return nil, err
	}
	return &Link{
		set: s, cfg: cfg, client: client, waiting: make(chan struct{}, cfg.Pending()), delivering: make(chan struct{}, cfg.Pending()),
		logLimiter: rate.NewLimiter(rate.Every(logInterval), 1),
	}, nil
}
