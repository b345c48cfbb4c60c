// Package digests records which binary and settings each node runs, in its status and in the
// audit log. A node reports on itself, so the records reveal mistakes and unplanned changes, but
// not a binary that lies.
package digests

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	atStart  = "start"
	atReload = "reload"
	daily    = "daily"

	firstRetry = time.Second
	lastRetry  = time.Minute
)

// Config holds the dependencies of a Reporter.
type Config struct {
	// Binary is the path of the running executable.
	Binary string
	// Settings is the digest of the settings at the start.
	Settings string
	// Record adds a measurement to the audit log.
	Record func(context.Context, *edgereelv1.NodeDigests) error
	Now    func() time.Time
	Log    *slog.Logger
}

// Reporter measures one node. It is safe for concurrent use.
type Reporter struct {
	cfg      Config
	settings atomic.Pointer[string]
	reloaded chan struct{}
	latest   atomic.Pointer[edgereelv1.NodeDigests]
}

// NewReporter returns a Reporter that reads nothing before Run.
func NewReporter(cfg Config) *Reporter {
	r := &Reporter{cfg: cfg, reloaded: make(chan struct{}, 1)}
	r.settings.Store(&cfg.Settings)
	return r
}

// Latest returns the last measurement, or nil. Callers must not modify it.
func (r *Reporter) Latest() *edgereelv1.NodeDigests { return r.latest.Load() }

// Reloaded causes a measurement if the settings have a new digest.
func (r *Reporter) Reloaded(settings string) {
	if *r.settings.Swap(&settings) != settings {
		select {
		case r.reloaded <- struct{}{}:
		default:
		}
	}
}

// Run measures the node at once, daily and after each reload, until ctx is done. It retries each
// measurement until the audit log has it.
func (r *Reporter) Run(ctx context.Context) {
	day := time.NewTicker(24 * time.Hour)
	defer day.Stop()
	waiting, pause := []*edgereelv1.NodeDigests{r.measure(atStart, r.cfg.Settings)}, firstRetry
	for {
		var retry <-chan time.Time
		if waiting = r.record(ctx, waiting); len(waiting) > 0 {
			retry, pause = time.After(pause), min(pause+pause/4, lastRetry)
		} else {
			pause = firstRetry
		}
		select {
		case <-ctx.Done():
			return
		case <-retry:
		case <-day.C:
			waiting = append(waiting, r.measure(daily, *r.settings.Load()))
		case <-r.reloaded:
			waiting = append(waiting, r.measure(atReload, *r.settings.Load()))
		}
	}
}

// record returns the measurements that are still waiting.
func (r *Reporter) record(ctx context.Context, waiting []*edgereelv1.NodeDigests) []*edgereelv1.NodeDigests {
	for i, m := range waiting {
		if err := r.cfg.Record(ctx, m); err != nil {
			r.cfg.Log.DebugContext(ctx, "the node's digests are not in the audit log yet", "error", err)
			return waiting[i:]
		}
	}
	return nil
}

func (r *Reporter) measure(occasion, settings string) *edgereelv1.NodeDigests {
	binary, err := digestOf(r.cfg.Binary)
	if err != nil {
		r.cfg.Log.Warn("the binary has no digest: let the node's user read it", "error", err)
	}
	m := &edgereelv1.NodeDigests{Binary: binary, Settings: settings, MeasuredAtMs: r.cfg.Now().UnixMilli(), Occasion: occasion}
	r.cfg.Log.Info("measured the node's digests", "about", describe(m), "reason", occasion)
	r.latest.Store(m)
	return m
}

func digestOf(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
