package restore

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/wallet"
)

// This file restores one area into its running cluster (PROTOCOL 62).

const (
	// freshWithin is more than an idle group takes to advance its restore point.
	freshWithin = 3 * time.Minute
	freshPoll   = time.Second
	// seedGap puts a restored shard's Raft index and term beyond any that its old hosts can reach.
	// The backup continues after that gap, and no chain of entries can cross it.
	seedGap = 1 << 30
	// areaVersion is the ledger version that every shard must have activated.
	areaVersion = 11
)

// AreaJob is the planned restore of one area. It runs once.
type AreaJob struct {
	areaPlan

	cfg       Config
	cluster   RunningCluster
	survivors []Survivor
	job       *Job
	// epoch is 0 until the takeover is recorded.
	epoch uint32
	// unclaimed holds the other areas' wallets for which the previous build found no player.
	unclaimed map[wallet.ID]bool
}

// OpenArea plans the restore of cfg.Area. The survivors, if any, add the operations that the backup lacks.
func OpenArea(ctx context.Context, cfg Config, cluster RunningCluster, survivors ...Survivor) (a *AreaJob, err error) {
	if cfg.AtMS != backup.Latest || cfg.AsOfMS != 0 || cfg.AllowMissing {
		return nil, errors.New("an area continues its backup, so it can only be restored to the end of an intact one; otherwise restore the whole cluster")
	}
	cfg.Role, cfg.OnlyHistory, cfg.KeepCredentials, cfg.MayBeCopy = lineage.Takeover, true, false, false
	a = &AreaJob{cfg: cfg, cluster: cluster, survivors: survivors}
	if a.job, err = Open(ctx, cfg); err != nil {
		return nil, err
	}
	if a.areaPlan, _, err = a.inspect(ctx); err != nil {
		return nil, err
	}
	return a, nil
}

// Outline describes the backup of the area's shards.
func (a *AreaJob) Outline() Outline {
	o := a.job.Outline()
	o.Area, o.RestorePointMS = a.cfg.Area, backup.Latest
	o.Shards = slices.DeleteFunc(o.Shards, func(s ShardOutline) bool { return a.shardVoters[s.Shard] == nil })
	for _, s := range o.Shards {
		o.RestorePointMS = min(o.RestorePointMS, a.job.newest.chains[s.Shard].End.RestorePointMS)
	}
	return o
}

// Plan returns the area's voters, with the settings that the backup has for them.
func (a *AreaJob) Plan() provision.Plan {
	return provision.Plan{Cluster: a.cfg.Cluster, Nodes: a.nodes, Voters: func(int) []string { return a.names() }}
}

// VotersReadHistory reports whether the voters can read the segments that the restore leaves in the backup.
func (a *AreaJob) VotersReadHistory() bool {
	return !a.job.needsHistoryCommand && a.job.ReadsTargetOf(a.Plan())
}

// Run writes a directory for each of the area's voters to dir, in the layout of package provision.
// It builds the shards twice: first to prove that it can, before it stops any host, and then with
// all that the old hosts and the other areas have uploaded since.
func (a *AreaJob) Run(ctx context.Context, dir string) (_ *Result, err error) {
	staging, err := openStaging(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = staging.close(err) }()
	if err := a.job.relatives.target.CheckWrite(ctx); err != nil {
		return nil, fmt.Errorf("nothing was restored, because the takeover could not be recorded: %w; allow writes to %s in the target, and repeat the command", err, lineage.Prefix)
	}
	trial, err := a.build(ctx, staging)
	if err == nil {
		err = a.record(ctx, trial.Epoch)
	}
	if err != nil {
		return nil, err
	}
	result, err := a.finish(ctx, staging)
	if err != nil {
		if ctx.Err() != nil { // a command exits silently on a cancellation
			err = errors.New("the command was interrupted")
		}
		return nil, fmt.Errorf("%w, which stops the old hosts of area %s, but the new ones were not written: %w; to finish, repeat the command", ErrRecorded, a.cfg.Area, err)
	}
	return result, nil
}

func (a *AreaJob) finish(ctx context.Context, staging staging) (*Result, error) {
	old, err := a.job.settings()
	if err != nil {
		return nil, err
	}
	pause := stopsWithin + old.Backup.Interval() + uploadMargin
	if a.cfg.Wait != nil {
		pause = *a.cfg.Wait
	}
	if pause > 0 {
		a.job.notify("The takeover is recorded. Waiting %s for the last uploads of any old host that is running.", pause)
	}
	if !wait.For(ctx, pause) {
		return nil, ctx.Err()
	}
	if err := staging.keepOnly(downloadsDir); err != nil {
		return nil, err
	}
	result, err := a.build(ctx, staging)
	if err != nil {
		return nil, err
	}
	return result, staging.publish()
}

// build restores the shards. Once the takeover is recorded, it also writes the voters' directories.
func (a *AreaJob) build(ctx context.Context, staging staging) (_ *Result, err error) {
	if err := a.reopen(ctx); err != nil {
		return nil, err
	}
	j := a.job
	r := &run{Job: j, area: a, plan: a.Plan(), folder: provision.Folder(filepath.Join(staging.dir, clusterDir)), workDir: staging.dir}
	phases := []func(context.Context) error{r.checkContinuable, r.load, r.loadHealthy, r.addSurvivors, r.openDirectory, r.referToHistory, r.loadBlobs, r.loadRoots, r.carryForward}
	if a.epoch != 0 {
		phases = append(phases, r.checkNewest, r.writeSnapshots, r.joinVoters, r.fillVoters, r.finishVoters)
	}
	if err := durable.MakeDirs(string(r.folder)); err != nil {
		return nil, err
	}
	j.downloads = filepath.Join(staging.dir, downloadsDir)
	defer func() { j.downloads, err = "", errors.Join(err, r.closeShards()) }()
	for _, phase := range phases {
		if err := phase(ctx); err != nil {
			return nil, err
		}
	}
	result := r.result
	result.Role, result.CheckedManifests, result.HeldJackpots = lineage.Takeover.String(), r.checkedManifests.Load(), nil
	for _, s := range r.shards {
		result.Shards, result.CheckedPlayers = append(result.Shards, s.ShardResult), result.CheckedPlayers+s.checkedPlayers
	}
	return &result, nil
}

// reopen plans the job again, once the backup has all that the other areas have committed so far.
// That also proves that the target is the live one, which the restored voters will continue.
func (a *AreaJob) reopen(ctx context.Context) error {
	plan, nowMS, err := a.inspect(ctx)
	if err != nil {
		return err
	}
	if a.epoch != 0 && !slices.Equal(plan.shards(), a.shards()) {
		return errors.New("the area's shards have changed")
	}
	a.areaPlan = plan
	a.job.notify("Waiting for the newest uploads of the other areas.")
	deadline := a.cfg.Now().Add(freshWithin)
	for _, group := range a.job.newest.Keys.Groups() {
		for a.shardVoters[group] == nil {
			head, err := a.job.newest.Head(ctx, group)
			if err != nil {
				return err
			}
			if head.RestorableMS() >= nowMS {
				break
			}
			if a.cfg.Now().After(deadline) {
				return fmt.Errorf("the backup of %s ends at %s, so the restore could miss its blocks: pass the target that the cluster writes to, and repair what `edgereel doctor` reports outside area %s",
					placement.GroupName(group), TimeText(head.RestorableMS()), a.cfg.Area)
			}
			if !wait.For(ctx, freshPoll) {
				return ctx.Err()
			}
		}
	}
	job, err := Open(ctx, a.cfg)
	if err == nil {
		a.job = job
	}
	return err
}

// record stops the area's old hosts.
func (a *AreaJob) record(ctx context.Context, epoch uint32) error {
	rel := &a.job.relatives
	if err := rel.read(ctx); err != nil {
		return err
	}
	epoch = rel.tree.NextEpoch(epoch - 1) // another restore may have taken the trial's since
	record := rel.tree.DeclareArea(lineage.AreaTakeover{Cluster: a.cfg.Cluster, Name: a.cfg.Area, Epoch: epoch, Shards: a.shards()}, a.cfg.Now().UnixMilli())
	if err := rel.target.Write(ctx, a.job.newest.Keys.SigningKey, rel.tree.With(record)); err != nil {
		return fmt.Errorf("record the takeover: %w; allow writes to %s in the target, and repeat the command", err, lineage.Prefix)
	}
	a.epoch = epoch
	return nil
}

// checkContinuable refuses a backup that has gone on past a gap, but cannot be restored beyond it yet.
// The new voters would lack its end, and take no writes (PROTOCOL 46).
func (r *run) checkContinuable(ctx context.Context) error {
	for _, shard := range r.area.shards() {
		chain, found := r.newest.chains[shard]
		if !found {
			continue
		}
		head, err := r.newest.Head(ctx, shard)
		if err != nil {
			return err
		}
		if head.Since > chain.End.Index {
			return fmt.Errorf("the backup of shard %d lacks the snapshot after its gap at %s: if most of the area's disks survive, start them until `edgereel backup now` finishes; otherwise restore the whole cluster",
				shard, TimeText(chain.End.RestorePointMS))
		}
	}
	return nil
}

// checkNewest keeps this restore from revoking the voters of one that began later.
func (r *run) checkNewest(ctx context.Context) error {
	if err := r.relatives.read(ctx); err != nil {
		return err
	}
	if newest := r.relatives.tree.AreaOf(r.cfg.Cluster, r.shards[0].Shard).Epoch; newest != r.area.epoch || r.result.Epoch != r.area.epoch {
		return errors.New("another restore has run meanwhile")
	}
	return nil
}

// nextEpoch returns an epoch above shown. An area's second build keeps the one that it has recorded.
func (r *run) nextEpoch(shown uint32) uint32 {
	if r.area != nil && r.area.epoch > shown {
		return r.area.epoch
	}
	return r.relatives.tree.NextEpoch(shown)
}

// restores reports whether the run writes a shard.
func (r *run) restores(shard uint32) bool { return r.area == nil || r.area.shardVoters[shard] != nil }

// seedOf returns the Raft index and term at which a restored area's shard starts, and 0 in a new cluster.
func (r *run) seedOf(group uint32) uint64 {
	if r.area == nil {
		return 0
	}
	end := r.newest.chains[group].End
	return max(end.Index, end.Term) + seedGap
}

// loadHealthy reads the other areas' shards, which the restore only consults.
func (r *run) loadHealthy(ctx context.Context) error {
	for _, id := range r.newest.Keys.Shards {
		if !r.restores(id) {
			r.healthy = append(r.healthy, &shard{ShardResult: ShardResult{Shard: id}})
		}
	}
	if len(r.shards) != len(r.area.shardVoters) {
		return fmt.Errorf("%w: the backup lacks one of the area's shards %v", backup.ErrNoBackup, r.area.shards())
	}
	err := eachOf(ctx, r.healthy, func(ctx context.Context, s *shard) (err error) {
		if s.state, err = r.loadShard(ctx, r.newest, s.Shard, nil, 0); err == nil {
			s.newest = s.state.Shard
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, s := range r.allShards() {
		if version := s.newest.Head().Version; version < areaVersion {
			return fmt.Errorf("restoring one area needs ledger version %d, and shard %d has %d: restore the whole cluster instead", areaVersion, s.Shard, version)
		}
	}
	return nil
}

// allShards returns the restored shards, followed by those of the other areas.
func (r *run) allShards() []*shard { return slices.Concat(r.shards, r.healthy) }

// openDirectory loads the keys of the player directory, by provisioning a node that is never started.
func (r *run) openDirectory(ctx context.Context) error {
	const name, address = "keys", provision.Loopback + ":7443"
	node := provision.Node{}
	node.Node, node.Region, node.Mesh, node.Public = name, name, address, address
	node.Config.Addresses.Public, node.Config.Addresses.Admin = address, provision.Loopback+":7444"
	scratch := &run{
		Job: r.Job, registry: r.registry, folder: provision.Folder(filepath.Join(r.workDir, name)),
		plan: provision.Plan{Cluster: r.cfg.Cluster, Shards: 1, Nodes: []provision.Node{node}},
	}
	err := scratch.provision(ctx)
	r.directory = scratch.directory
	return err
}
