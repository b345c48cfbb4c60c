package analyticscmd

import (
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/analytics/reports"
	"github.com/edgereel/edgereel/analytics/sqlstore"
	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/client"
)

// openSQL adds the SQL sink, and the report API if it has an address.
func (in *instance) openSQL(ctx context.Context) error {
	if !in.cfg.Database.IsSet() {
		return nil
	}
	database, err := in.cfg.Database.Read()
	if err != nil {
		return fmt.Errorf("database: %w", err)
	}
	cluster, err := in.connect(ctx)
	if err != nil {
		return err
	}
	in.closers = append(in.closers, cluster)
	store, err := sqlstore.Open(sqlstore.Config{
		Database: database, Operator: in.cfg.Operator, DetailRetention: time.Duration(in.cfg.DetailRetention), Logger: in.log,
		TimeZones: func(ctx context.Context) (map[string]sqlstore.Zone, error) { return in.timeZones(ctx, cluster) },
	})
	if err != nil {
		return fmt.Errorf("database: %w", err)
	}
	in.closers = append(in.closers, store)
	in.addSink("sql", store)
	if in.cfg.Listen == "" {
		return nil
	}
	return in.serveReports(store)
}

func (in *instance) timeZones(ctx context.Context, cluster *client.Client) (map[string]sqlstore.Zone, error) {
	token, err := in.token()
	if err != nil {
		return nil, err
	}
	brands, err := cluster.Operator(token).Brands(ctx)
	zones := map[string]sqlstore.Zone{}
	for _, brand := range brands {
		zones[brand.GetOperator()] = sqlstore.Zone{Name: brand.GetTimeZone(), ChangedAtMS: brand.GetChangedAtMs()}
	}
	return zones, err
}

func (in *instance) serveReports(store *sqlstore.Store) error {
	secret, err := in.cfg.ReportSecret.Read()
	if err == nil {
		err = reportscope.CheckSecret(secret)
	}
	if err != nil {
		return fmt.Errorf("report_secret: %w", err)
	}
	cache, err := in.openCache(secret)
	if err != nil {
		in.log.Warn("reports are cached in memory, because redis.url is misconfigured", "error", err)
		cache = reports.NewMemoryCache()
	}
	in.api.Handle(reports.Path, (&reports.Service{Store: store, Cache: cache, Secret: secret, Logger: in.log}).Handler())
	return nil
}

func (in *instance) openCache(secret string) (reports.Cache, error) {
	if in.cfg.Redis == nil {
		return reports.NewMemoryCache(), nil
	}
	url, err := in.cfg.Redis.URL.Read()
	if err != nil {
		return nil, err
	}
	cache, err := reports.NewRedisCache(url, secret, in.log)
	if err != nil {
		return nil, err
	}
	in.closers = append(in.closers, cache)
	return cache, nil
}
