package dev

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/config"
)

// analyticsDir holds the files of the analytics service. --fresh removes it.
const analyticsDir = "dev-analytics"

func (l layout) analyticsFile(name string) string { return filepath.Join(l.dir, analyticsDir, name) }

// prepareAnalytics writes the service's configuration, and returns the nodes' settings.
func (l layout) prepareAnalytics(o Options) (node config.Analytics, err error) {
	cfg := &settings.File{}
	switch {
	case !o.Reports && o.Analytics != "":
		return node, errors.New("--analytics and --no-reports cannot be combined")
	case !o.Reports:
		return node, nil
	case o.Analytics != "":
		if cfg, err = settings.Load(o.Analytics); err != nil {
			return node, err
		}
		if cfg.Database.Value == filepath.Join(filepath.Dir(o.Analytics), settings.DefaultDatabase) {
			cfg.Database = settings.Secret{} // the default database must be removed with the cluster
		}
	}
	if err := l.loadState(o.BasePort, o.Shards); err != nil {
		return node, err
	}
	port, err := browserPorts(l.state.Ports) // any free ports that the nodes will not need
	if err != nil {
		return node, err
	}
	node = config.Analytics{URL: "http://" + address(port), SecretFile: l.analyticsFile("report-secret")}
	cfg.Cluster, cfg.Listen, cfg.Admin, cfg.TLS = l.clusterFile(), address(port), address(port+1), settings.TLS{}
	cfg.ReportSecret = settings.Secret{File: node.SecretFile}
	cfg.Database = cmp.Or(cfg.Database, settings.Secret{Value: l.analyticsFile(settings.DefaultDatabase)})
	text, err := yaml.Marshal(cfg)
	if err != nil {
		return node, err
	}
	return node, errors.Join(os.MkdirAll(l.analyticsFile(""), 0o700),
		durable.WriteFile(node.SecretFile, []byte(rand.Text()), 0o600), durable.WriteFile(l.analyticsFile("analytics.yaml"), text, 0o600))
}

// startAnalytics starts the service without waiting for it. The cluster continues if the
// service fails. stop waits until it has exited.
func (c *cluster) startAnalytics(ctx context.Context) (stop func()) {
	if !c.o.Reports {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	configFile, logFile, done := c.l.analyticsFile("analytics.yaml"), c.l.analyticsFile("analytics.log"), make(chan struct{})
	cmd := exec.CommandContext(ctx, c.o.Executable, "analytics", "run", "--config", configFile)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, stopTime
	ended := func(reason string) {
		defer close(done)
		tell := func() {
			c.show("analytics", "%s\n%s", reason, lastLines(logFile, 3))
			c.showMore("start it again: %s analytics run --config %s", c.self(), configFile)
		}
		select {
		case c.orders <- tell:
		case <-ctx.Done():
		}
	}
	if err := startChild(cmd, logFile, ended); err != nil {
		go ended(fmt.Sprintf("did not start: %v", err))
	}
	return func() {
		cancel()
		<-done
	}
}
