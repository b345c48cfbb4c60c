package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/internal/wait"
)

// Postgres is the part of the Analytics benchmark that needs the SQL driver.
type Postgres interface {
	// InScratchSchema calls fn with a URL that selects a new schema, and then drops that schema.
	InScratchSchema(ctx context.Context, databaseURL string, fn func(schemaURL string) error) error
	// MeasureMonth fills an empty schema with generated rounds, and times reports on them.
	MeasureMonth(ctx context.Context, schemaURL string, rounds int, progress func(string)) (AnalyticsMonth, error)
}

// AnalyticsConfig configures the Analytics benchmark. A measurement whose size is zero is
// skipped. Progress must not be nil.
type AnalyticsConfig struct {
	ClusterConfig
	Postgres    Postgres
	DatabaseURL string
	Players     int

	HistoryRounds, MonthRounds []int
	Pairs, RunRounds, Samples  int
}

// AnalyticsReport holds the measurements that were selected.
type AnalyticsReport struct {
	Schema     int                  `json:"schema"`
	Players    int                  `json:"players"`
	CatchUps   []AnalyticsCatchUp   `json:"catch_ups,omitempty"`
	Cost       *AnalyticsCost       `json:"cost,omitempty"`
	Visibility *AnalyticsVisibility `json:"visibility,omitempty"`
	Months     []AnalyticsMonth     `json:"months,omitempty"`
}

// AnalyticsCatchUp describes how a new service copied a cluster's history into PostgreSQL.
type AnalyticsCatchUp struct {
	Rounds           int64   `json:"rounds"`
	Events           uint64  `json:"events"`
	EventsPerS       float64 `json:"events_per_s"`        // the time includes the start of the service
	PeakBytes        int64   `json:"peak_bytes"`          // the service's peak resident memory; 0 except on Linux
	VotersUSPerEvent float64 `json:"voters_us_per_event"` // the CPU time of the three voters; 0 except on Linux
}

// AnalyticsCost compares the voters' CPU time with and without the service.
type AnalyticsCost struct {
	Pairs              int     `json:"pairs"`
	USPerRound         float64 `json:"us_per_round"`          // the median of the runs with the service
	BaselineUSPerRound float64 `json:"baseline_us_per_round"` // the median of the runs without it
	Ratio              float64 `json:"ratio"`                 // the median over the pairs
	MinRatio           float64 `json:"min_ratio"`
	MaxRatio           float64 `json:"max_ratio"`
}

// AnalyticsVisibility is the time from a round's acknowledgement to a report that counts it.
type AnalyticsVisibility struct {
	Samples  int     `json:"samples"`
	MedianMS float64 `json:"median_ms"`
	MaxMS    float64 `json:"max_ms"`
}

// AnalyticsMonth describes a month of generated rounds.
type AnalyticsMonth struct {
	Rounds     int              `json:"rounds"`
	EventsPerS float64          `json:"events_per_s"` // into PostgreSQL, without a cluster
	Reports    []AnalyticsQuery `json:"reports"`
}

// AnalyticsQuery is the time of an uncached report on the whole month.
type AnalyticsQuery struct {
	Name     string  `json:"name"`
	MedianMS float64 `json:"median_ms"`
	MaxMS    float64 `json:"max_ms"`
}

// Analytics measures the analytics service with PostgreSQL as its only sink.
func Analytics(ctx context.Context, cfg AnalyticsConfig) (*AnalyticsReport, error) {
	r := &AnalyticsReport{Schema: 1, Players: cfg.Players}
	if len(cfg.HistoryRounds) > 0 || cfg.Pairs > 0 || cfg.Samples > 0 {
		if err := cfg.Postgres.InScratchSchema(ctx, cfg.DatabaseURL, func(url string) error { return r.measureCluster(ctx, cfg, url) }); err != nil {
			return nil, err
		}
	}
	for _, rounds := range cfg.MonthRounds {
		err := cfg.Postgres.InScratchSchema(ctx, cfg.DatabaseURL, func(url string) error {
			month, err := cfg.Postgres.MeasureMonth(ctx, url, rounds, cfg.Progress)
			r.Months = append(r.Months, month)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (r *AnalyticsReport) measureCluster(ctx context.Context, cfg AnalyticsConfig, schemaURL string) (err error) {
	c, err := startFollowed(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	for _, rounds := range slices.Compact(slices.Sorted(slices.Values(cfg.HistoryRounds))) {
		cfg.Progress(fmt.Sprintf("playing until the history has %d rounds", rounds))
		if _, err := c.playRounds(ctx, &c.workload, rounds-int(c.workload.rounds)); err != nil {
			return err
		}
		if err := cfg.Postgres.InScratchSchema(ctx, cfg.DatabaseURL, func(url string) error { return r.measureCatchUp(ctx, c, url) }); err != nil {
			return err
		}
	}
	if cfg.Pairs > 0 {
		if err := r.measureCost(ctx, c, cfg, schemaURL); err != nil {
			return err
		}
	}
	if cfg.Samples > 0 {
		_, err = c.withService(ctx, schemaURL, func(ctx context.Context) error { return r.measureVisibility(ctx, c, cfg.Samples) })
	}
	return err
}

func microsecondsEach(total time.Duration, count float64) float64 {
	return total.Seconds() * 1e6 / count
}

func (r *AnalyticsReport) measureCatchUp(ctx context.Context, c *followed, schemaURL string) (err error) {
	c.cfg.Progress("catching up")
	m, began, cpu := AnalyticsCatchUp{Rounds: c.workload.rounds}, time.Now(), c.cpu()
	m.PeakBytes, err = c.withService(ctx, schemaURL, func(context.Context) error {
		m.Events = c.storedEvents
		m.EventsPerS, m.VotersUSPerEvent = float64(m.Events)/time.Since(began).Seconds(), microsecondsEach(c.cpu()-cpu, float64(m.Events))
		return nil
	})
	r.CatchUps = append(r.CatchUps, m)
	return err
}

func (r *AnalyticsReport) measureCost(ctx context.Context, c *followed, cfg AnalyticsConfig, schemaURL string) error {
	if _, err := c.playRounds(ctx, &c.workload, cfg.RunRounds); err != nil { // warms up the nodes
		return err
	}
	costs := map[bool][]float64{}
	for i := range 2 * cfg.Pairs {
		cfg.Progress(fmt.Sprintf("measuring the voters' CPU time: run %d of %d", i+1, 2*cfg.Pairs))
		following := i%4 == 0 || i%4 == 3 // neither side always goes first
		run := func(ctx context.Context) error {
			before := c.cpu()
			_, err := c.playRounds(ctx, &c.workload, cfg.RunRounds)
			if err == nil && following {
				err = c.awaitStored(ctx)
			}
			costs[following] = append(costs[following], microsecondsEach(c.cpu()-before, float64(cfg.RunRounds)))
			return err
		}
		var err error
		if following {
			_, err = c.withService(ctx, schemaURL, run)
		} else {
			err = run(ctx)
		}
		if err != nil {
			return err
		}
	}
	all := ratios(costs[true], costs[false])
	if len(all) == 0 {
		cfg.Progress("omitting the voters' CPU time, which needs Linux and runs of more than a few rounds")
		return nil
	}
	r.Cost = &AnalyticsCost{
		Pairs: len(all), USPerRound: stats.Median(costs[true]), BaselineUSPerRound: stats.Median(costs[false]),
		Ratio: stats.Median(all), MinRatio: slices.Min(all), MaxRatio: slices.Max(all),
	}
	return nil
}

func (r *AnalyticsReport) measureVisibility(ctx context.Context, c *followed, samples int) (err error) {
	c.cfg.Progress(fmt.Sprintf("waiting for each of %d rounds to appear in a report", samples))
	playing, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() {
		_, err := c.playRounds(playing, &c.workload, math.MaxInt32)
		ended <- err
	}()
	defer func() {
		stop()
		err = errors.Join(err, <-ended)
	}()
	var delays []float64
	for range samples {
		wait.For(ctx, rand.N(250*time.Millisecond)) //nolint:gosec // keeps the samples out of step with the feed
		acknowledged, err := c.playRounds(ctx, &c.probe, 1)
		if err != nil {
			return err
		}
		if err := poll(ctx, time.Minute, func() error { return c.checkReport(ctx, &c.probe) }); err != nil {
			return err
		}
		delays = append(delays, trio.Milliseconds(time.Since(acknowledged)))
	}
	r.Visibility = &AnalyticsVisibility{Samples: samples, MedianMS: stats.Median(delays), MaxMS: slices.Max(delays)}
	return nil
}
