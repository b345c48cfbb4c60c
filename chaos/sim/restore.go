package sim

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// The moments at which a group's backup can end.
const (
	beforeWin = iota
	duringWin
	afterWin
	moments
)

// restoredSteps is about how many steps each player takes in a restored cluster.
const restoredSteps = 40

// backupDir is a backup in a directory.
type backupDir struct {
	path string
	key  *age.X25519Identity
}

// cutBackup injects an UnevenRestore. It copies each group's part of the backup at that group's
// moment. The copy has no heads, so each group ends with its last object.
func (c *Cluster) cutBackup(ctx context.Context, f Fault, done *Injected) error {
	if c.backup == nil {
		return errors.New("the cluster has no backup; put the fault in the plan of Run")
	}
	step, variant := winStep(f)
	cut := &backupDir{filepath.Join(c.cfg.Dir, fmt.Sprint("cut-", len(c.cuts))), c.backup.key}
	parts := [moments][]string{afterWin: {"keys", "blobs", "history-keys"}}
	parts[variant%moments] = append(parts[variant%moments], "registry")
	for shard := range c.shards() {
		variant /= moments
		parts[variant%moments] = append(parts[variant%moments], fmt.Sprint("shard-", shard))
	}
	if err := c.copyBackup(ctx, cut, parts[beforeWin]); err != nil {
		return err
	}
	wait.For(ctx, f.Hold/2)
	release, err := c.holdWins(ctx, step)
	if err != nil {
		return err
	}
	done.WinStep, done.Winners = step, len(c.jackpots.trap.Held())
	err = c.copyBackup(ctx, cut, parts[duringWin])
	release()
	if err != nil {
		return err
	}
	wait.For(ctx, f.Hold/2)
	c.cuts = append(c.cuts, cut)
	return c.copyBackup(ctx, cut, parts[afterWin])
}

// copyBackup brings the backup up to date, and copies some directories of its series.
func (c *Cluster) copyBackup(ctx context.Context, to *backupDir, parts []string) error {
	if err := c.asOperator(ctx, func(reach *client.Client) error { return c.backUpNow(ctx, reach) }); err != nil {
		return fmt.Errorf("back up: %w", err)
	}
	wait.For(ctx, time.Nanosecond) // in virtual time, no upload runs at this instant
	var errs []error
	for _, part := range parts {
		found, err := filepath.Glob(filepath.Join(c.backup.path, clusterName, "*", part))
		errs = append(errs, err)
		for _, dir := range found {
			errs = append(errs, os.CopyFS(to.path+dir[len(c.backup.path):], os.DirFS(dir)))
		}
	}
	return errors.Join(errs...)
}

func (c *Cluster) backUpNow(ctx context.Context, reach *client.Client) error {
	node, err := reach.Node(c.members[0].Name, c.operatorToken)
	if err != nil {
		return err
	}
	asked, err := node.BackUpNow(ctx, &edgereelv1.BackUpNowRequest{})
	if err != nil {
		return err
	}
	return c.until(ctx, winLimit, func() error {
		wait.For(ctx, time.Second)
		state, err := node.GetBackup(ctx, &edgereelv1.GetBackupRequest{})
		for _, g := range state.GetGroups() {
			if g.GetSnapshotMs() < asked.GetRequestedMs() || !g.GetHistoryComplete() {
				return fmt.Errorf("the backup is behind: %v", g)
			}
		}
		return err
	})
}

// restore writes the files of a new cluster to dir, and returns the plan that it has used.
func (b *backupDir) restore(ctx context.Context, p provision.Plan, dir string) (_ provision.Plan, err error) {
	store, err := target.Open(config.Target{URL: b.path})
	if err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	cfg := restore.Config{
		ReaderConfig: backup.ReaderConfig{Store: store, Cluster: clusterName, Identities: []age.Identity{b.key}},
		Target:       config.Target{URL: b.path}, AllowMissing: true, Role: lineage.Takeover, Wait: new(time.Duration),
		AtMS: backup.Latest, Now: time.Now, Rand: rand.Reader,
	}
	job, err := restore.Open(ctx, cfg)
	if err != nil {
		return p, err
	}
	if p.Cluster = clusterName + "-2"; p.Voters == nil {
		voters := p.AllVoters()
		p.Voters = func(int) []string { return voters }
	}
	if p, err = job.Fit(p); err == nil {
		_, err = job.Run(ctx, p, dir)
	}
	return p, err
}

// runRestored runs a cluster that is restored from a cut backup, with new players and no faults.
// Its verification covers the journals of both epochs.
func (r *Result) runRestored(ctx context.Context, old Config, cut *backupDir) {
	cfg := Config{
		Cluster: old.Cluster, Seed: old.Seed, Faults: []Fault{}, Players: old.Players, Think: old.Think, Jackpots: true,
	}
	cfg.Cluster.Dir, cfg.Cluster.restoreFrom = cut.path+"-restored", cut
	restored, err := Run(ctx, cfg)
	if err != nil {
		restored.violation("%v", err)
	}
	r.Restored = append(r.Restored, restored)
	for _, v := range restored.Violations {
		r.violation("restore %d: %s", len(r.Restored), v)
	}
}
