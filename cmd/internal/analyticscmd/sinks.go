package analyticscmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/parquetsink"
	"github.com/edgereel/edgereel/analytics/redisclient"
	"github.com/edgereel/edgereel/analytics/redissink"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/analytics/webhook"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// openSinks creates the configured sinks without contacting their servers. It fails only if
// none can be created. The service keeps trying to create the others.
func (in *instance) openSinks(ctx context.Context) error {
	var failures []error
	add := func(p analytics.Pipeline, open func(*instance) error) {
		part := &instance{cfg: in.cfg, log: in.log, api: in.api}
		p.Open = func() (analytics.Sink, error) {
			if err := open(part); err != nil {
				return nil, errors.Join(err, part.Close())
			}
			return part.pipelines[0].Sink, nil
		}
		var err error
		if p.Sink, err = p.Open(); err != nil {
			failures = append(failures, err)
		}
		in.pipelines, in.closers = append(in.pipelines, p), append(in.closers, part)
	}
	cfg := in.cfg
	if cfg.Database.IsSet() {
		add(analytics.Pipeline{Name: "sql", Operator: cfg.Operator}, func(part *instance) error { return part.openSQL(ctx) })
	}
	if cfg.Parquet != nil {
		add(analytics.Pipeline{Name: "parquet", Operator: cfg.Operator}, (*instance).openParquet)
	}
	if r := cfg.Redis; r != nil && r.Stream != "" {
		add(analytics.Pipeline{Name: "redis", Operator: cfg.Operator, FromHead: r.FromHead}, (*instance).openRedis)
	}
	for _, w := range cfg.Webhooks {
		add(analytics.Pipeline{Name: "webhook/" + w.Name, Operator: w.Operator, FromHead: w.FromHead}, func(part *instance) error { return part.openWebhook(w) })
	}
	if len(failures) < len(in.pipelines) {
		return nil
	}
	return errors.Join(failures...)
}

// addSink stores the sink that a part of the instance has opened.
func (in *instance) addSink(name string, sink analytics.Sink) {
	in.pipelines = []analytics.Pipeline{{Name: name, Sink: sink}}
}

func (in *instance) openParquet() error {
	cfg := in.cfg.Parquet
	store, err := target.OpenExclusive(cfg.Target)
	if err != nil {
		return fmt.Errorf("parquet: %w", err)
	}
	in.closers = append(in.closers, store)
	sink := parquetsink.New(store, time.Duration(cfg.FlushInterval))
	sink.Compact = cfg.Compact
	in.addSink("parquet", sink)
	return nil
}

func (in *instance) openRedis() error {
	cfg := in.cfg.Redis
	url, err := cfg.URL.Read()
	if err != nil {
		return fmt.Errorf("redis.url: %w", err)
	}
	server, err := redisclient.New(url)
	if err != nil {
		return fmt.Errorf("redis.url: %w", err)
	}
	in.closers = append(in.closers, server)
	in.addSink("redis", &redissink.Sink{Client: server, Stream: cfg.Stream, MaxLength: cfg.MaxLength})
	return nil
}

func (in *instance) openWebhook(cfg settings.Webhook) error {
	store, err := target.Open(in.cfg.WebhookState)
	if err != nil {
		return fmt.Errorf("webhook_state: %w", err)
	}
	in.closers = append(in.closers, store)
	sink, err := webhook.New(cfg, store)
	if err != nil {
		return err
	}
	in.closers = append(in.closers, sink)
	in.addSink(cfg.Name, sink)
	return nil
}
