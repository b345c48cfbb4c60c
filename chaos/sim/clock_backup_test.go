package sim

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The uploading voter boots with a fast clock and with a slow one. Then a region is lost while the
// other two clocks are six seconds apart.
func TestSim_WrongClocks(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(Settle) }()
		ctx, must := t.Context(), func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		cfg := Config{Seed: 1, Players: 3, Think: time.Second, Faults: []Fault{{Kind: Skew}}, Cluster: ClusterConfig{Dir: t.TempDir(), Shards: 1}}
		cfg.setDefaults()
		c, err := NewCluster(ctx, cfg.Cluster)
		must(err)
		defer func() { must(c.Close()) }()
		must(c.Recovered(ctx, c.limit()))
		people, err := newWorkload(ctx, c, cfg)
		must(err)
		working, rest := context.WithCancel(ctx)
		done := make(chan error, 1)
		go func() { done <- people.work(working) }()
		defer func() { rest(); must(errors.Join(<-done, people.close())) }()

		// The request goes through the first member, and the last one uploads.
		backUp := func() error {
			return c.asOperator(ctx, func(reach *client.Client) error { return c.backUpNow(ctx, reach) })
		}
		must(errors.Join(backUp(), backUp()))
		const uploader = 2
		for _, ahead := range []time.Duration{30 * 24 * time.Hour, -45 * time.Minute} {
			must(c.keepsBackup(ctx, func() error {
				must(c.Stop(ctx, uploader))
				c.members[uploader].clock.bend(ahead, 0)
				must(c.Start(ctx, uploader))
				wait.For(ctx, 5*time.Second)
				return backUp()
			}))
		}
		c.members[uploader].clock.bend(0, 0)

		// A node whose clock has jumped still dates the audit log correctly.
		c.members[0].clock.bend(48*time.Hour, 0)
		must(backUp())
		node, err := people.clients[0].Node(c.members[0].Name, c.operatorToken)
		must(err)
		log, err := node.ReadAuditLog(ctx, &edgereelv1.ReadAuditLogRequest{})
		must(err)
		misdated := func(e *edgereelv1.AuditEvent) bool {
			return time.Until(time.UnixMilli(e.GetAtMs())).Abs() > 10*time.Minute
		}
		if len(log.GetEvents()) == 0 || slices.ContainsFunc(log.GetEvents(), misdated) {
			t.Errorf("the audit log is empty or misdated: %v", log)
		}
		c.members[0].clock.bend(0, 0)

		must(c.keepsBackup(ctx, func() error {
			leader := c.target(ctx, Fault{Shard: 1})
			c.members[(leader+1)%3].clock.bend(3*time.Second, 0)
			c.members[(leader+2)%3].clock.bend(-3*time.Second, 0)
			c.Kill(0, leader)
			killed := time.Now()
			wait.For(ctx, 8*time.Second)
			if !slices.ContainsFunc(people.history(), func(r history.Record) bool {
				return r.Mutating() && r.Effect == history.Applied && r.CallNS > killed.UnixNano()
			}) {
				t.Error("play has stopped")
			}
			return nil
		}))

		err = c.keepsBackup(ctx, func() error {
			snapshots, err := filepath.Glob(filepath.Join(c.backup.path, "*", "*", "shard-1", "snapshots", "*.json"))
			for _, name := range snapshots[:len(snapshots)-1] {
				must(os.Remove(name))
			}
			return err
		})
		if !errors.Is(err, backup.ErrNoBackup) {
			t.Errorf("after the backup's past was deleted, the check returned %v", err)
		}
	})
}
