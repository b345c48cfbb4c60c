package analyticscmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/internal/analytics"
	"github.com/edgereel/edgereel/internal/analytics/parquetsink"
	"github.com/edgereel/edgereel/internal/analytics/redissink"
	"github.com/edgereel/edgereel/internal/analytics/webhook"
	"github.com/edgereel/edgereel/internal/backup/target"
)

// openSinks creates the configured sinks without contacting their servers.
func (in *instance) openSinks(ctx context.Context) error {
	return errors.Join(in.openSQL(ctx), in.openParquet(), in.openRedis(), in.openWebhooks())
}

func (in *instance) addSink(name string, sink analytics.Sink) {
	in.pipelines = append(in.pipelines, analytics.Pipeline{Name: name, Sink: sink, Operator: in.cfg.Operator})
}

func (in *instance) openParquet() error {
	cfg := in.cfg.Parquet
	if cfg == nil {
		return nil
	}
	store, err := target.OpenExclusive(cfg.Target)
	if err != nil {
		return fmt.Errorf("parquet: %w", err)
	}
	in.closers = append(in.closers, store)
	in.addSink("parquet", parquetsink.New(store, time.Duration(cfg.FlushInterval)))
	return nil
}

func (in *instance) openRedis() error {
	cfg := in.cfg.Redis
	if cfg == nil || cfg.Stream == "" {
		return nil
	}
	url, err := cfg.URL.Read()
	if err != nil {
		return fmt.Errorf("redis.url: %w", err)
	}
	server, err := redissink.Connect(url)
	if err != nil {
		return fmt.Errorf("redis.url: %w", err)
	}
	in.closers = append(in.closers, server)
	in.addSink("redis", &redissink.Sink{Client: server, Stream: cfg.Stream, MaxLength: cfg.MaxLength})
	return nil
}

func (in *instance) openWebhooks() error {
	if len(in.cfg.Webhooks) == 0 {
		return nil
	}
	store, err := target.Open(in.cfg.WebhookState)
	if err != nil {
		return fmt.Errorf("webhook_state: %w", err)
	}
	in.closers = append(in.closers, store)
	for _, cfg := range in.cfg.Webhooks {
		sink, err := webhook.New(cfg, store)
		if err != nil {
			return err
		}
		in.closers = append(in.closers, sink)
		in.pipelines = append(in.pipelines, analytics.Pipeline{Name: "webhook/" + cfg.Name, Sink: sink, Operator: cfg.Operator, FromHead: cfg.FromHead})
	}
	return nil
}
