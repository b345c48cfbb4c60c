package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// areaCallTime limits each call that the restore of an area makes to the other areas.
const areaCallTime = time.Minute

// restoreArea is `backup restore --area`, and with the data directories of survivors `cluster recover --area`.
func (b *backupRestore) restoreArea(ctx context.Context, std *streams, survivorDirs ...string) (err error) {
	switch {
	case !b.isTakeover():
		return usage("--area needs --as takeover, because it replaces the area's voters in production")
	case b.Plan != "" || b.Time != nil || b.AsOf != nil || b.AllowMissing:
		return usage("--area continues the area's backup from its end, so it takes none of --plan, --time, --as-of and --allow-missing; those restore the whole cluster")
	}
	cluster := &otherAreas{}
	if cluster.person, err = personOf(""); err != nil {
		return err
	}
	if cluster.admin, err = (reachFlags{Cluster: b.Cluster}).connect(ctx, admin.Options{Scope: admin.AllVoters, Progress: std.err}); err != nil {
		return err
	}
	defer cluster.admin.Close()
	cfg, err := b.openSource(ctx, b.Identity)
	if err != nil {
		return err
	}
	defer func() { _ = cfg.Store.Close() }()
	cfg.Area, cfg.Wait, cfg.Segments = b.Area, b.Wait, *cmp.Or(b.Segments, new(defaultSegments))
	cfg.Notify = func(text string) { fmt.Fprintln(std.err, text) }
	var survivors []restore.Survivor
	defer func() {
		for _, s := range survivors {
			err = errors.Join(err, s.Store.Close())
		}
	}()
	for _, dir := range survivorDirs {
		s, err := restore.OpenSurvivor(cfg.Cluster, dir)
		if err != nil {
			return fmt.Errorf("open the survivor %s: %w", dir, err)
		}
		survivors = append(survivors, s)
	}
	job, err := restore.OpenArea(ctx, cfg, cluster, survivors...)
	if err == nil && b.Segments == nil && !job.VotersReadHistory() {
		cfg.Segments = 0
		job, err = restore.OpenArea(ctx, cfg, cluster, survivors...)
	}
	if err != nil {
		return err
	}
	return b.runArea(ctx, std, job, len(survivors) > 0)
}

func (b *backupRestore) runArea(ctx context.Context, std *streams, job *restore.AreaJob, hasSurvivors bool) (err error) {
	report := &restoreReport{Schema: 1, Backup: job.Outline()}
	if b.Out, err = filepath.Abs(cmp.Or(b.Out, report.Backup.Cluster+"-"+b.Area)); err != nil {
		return err
	}
	if err := restore.CheckOutput(b.Out); err != nil {
		return fmt.Errorf("%w as --out", err)
	}
	switch {
	case b.DryRun && b.JSON:
		return printJSON(std.out, report)
	case b.DryRun:
		return b.printAreaOutline(std.out, job, hasSurvivors)
	}
	if err := b.printAreaOutline(std.err, job, hasSurvivors); err != nil {
		return err
	}
	if !b.Yes {
		if err := confirmCluster(std, "the area", b.Area); err != nil {
			return err
		}
	}
	report.Restored, err = job.Run(ctx, b.Out)
	if err == nil || errors.Is(err, restore.ErrRecorded) {
		noteChange(ctx)
	}
	if err != nil {
		return err
	}
	if report.Backup, report.Undone = job.Outline(), report.Restored.Undone; b.JSON {
		return printJSON(std.out, report)
	}
	return b.printAreaResult(std.out, report, job.Plan())
}

func (b *backupRestore) printAreaOutline(out io.Writer, job *restore.AreaJob, hasSurvivors bool) error {
	o, table := job.Outline(), tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Restore of area %s of cluster %s, into %s\n\nsigner\t%s\n", o.Area, o.Cluster, b.Out, o.Signer)
	fmt.Fprintf(table, "backup complete up to\t%s (UTC)\nvoters\t%s\n", restore.TimeText(o.RestorePointMS), strings.Join(job.Plan().AllVoters(), ", "))
	fmt.Fprintln(table, "\nSHARD\tSNAPSHOT\tREPLAY\tSEGMENTS\tLAST SEQUENCE")
	for _, s := range o.Shards {
		fmt.Fprintf(table, "%d\t%s\t%.1f MB\t%d\t%d\n", s.Shard, timeOf(s.SnapshotTimeMS), float64(s.ReplayBytes)/1e6, s.Segments, s.NewestSeq)
	}
	fmt.Fprintf(table, "\nThe old hosts of area %s will refuse writes for good. The other areas keep playing.\n", o.Area)
	if hasSurvivors {
		fmt.Fprintln(table, "The survivors add their later operations. Those that no survivor received are lost.")
	} else {
		fmt.Fprintf(table, "Its payments and self-exclusions after %s may be missing. If one of its disks survives, use `edgereel cluster recover --area` instead.\n", restore.TimeText(o.RestorePointMS))
	}
	if time.Since(time.UnixMilli(o.RestorePointMS)) < activeBackupAge {
		fmt.Fprintln(table, "Its backup has just grown. If the area is only cut off, it still serves players and needs no restore.")
	}
	if b.DryRun {
		fmt.Fprintln(table, "Nothing was written.")
	}
	return table.Flush()
}

func (b *backupRestore) printAreaResult(out io.Writer, r *restoreReport, plan provision.Plan) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	printStops(table, r.Restored)
	var fromSurvivors uint64
	for _, s := range r.Restored.Shards {
		fromSurvivors += s.SurvivorOps
	}
	if fmt.Fprintf(table, "\nThese shards continue in epoch %d.\n", r.Restored.Epoch); fromSurvivors > 0 {
		fmt.Fprintf(table, "The survivors have added %d operations to the backup's.\n", fromSurvivors)
	}
	printHostNeeds(table, plan)
	fmt.Fprintln(table, "Copy each directory into an empty one on its host, and start the node:")
	for _, n := range plan.Nodes {
		fmt.Fprintf(table, "  %s\t%s\n", n.Public, provision.Folder(b.Out).Node(n.Node))
	}
	b.printReopening(table, r, "Before the players of area "+b.Area+" return", "The casinos keep their tokens. Their players must launch their games again.")
	if lost := r.Restored.LostLimits; len(lost) > 0 {
		fmt.Fprintf(table, "  - These wallets have lost the amount of a loss limit, which is now one minor unit: %s. Have the operators set it again; the increase takes 24 hours.\n", strings.Join(lost, ", "))
	}
	fmt.Fprintln(table, "  - Jackpots keep running. If a brand has any, check for lost prizes once the nodes run: docs/reference/restore.md#one-area")
	return table.Flush()
}

// recoverArea adds the survivors' logs to the area's backup.
func (r *clusterRecover) recoverArea(ctx context.Context, std *streams, cfg config.Config) error {
	switch {
	case r.To != "" || r.AllowMissing:
		return usage("--area keeps the cluster's id and keys, so it takes neither --to nor --allow-missing")
	case !cfg.Backup.Enabled():
		return usage("--area needs a backup, from which it reads the other areas' blocks; without one, recover the whole cluster")
	case r.Identity == "":
		return usage("--area needs the backup's private key as --identity")
	}
	std.err = syncWriter(std.err)
	b := backupRestore{
		targetFlags: targetFlags{Config: r.Config, RetryFor: areaCallTime, messages: std.err}, As: new(lineage.Takeover),
		Area: r.Area, Cluster: r.Cluster, Identity: r.Identity, Out: r.Out, Wait: r.Wait, DryRun: r.DryRun, Yes: r.Yes, JSON: r.JSON,
	}
	return b.restoreArea(ctx, std, append([]string{cfg.Data}, r.From...)...)
}

// otherAreas implements [restore.RunningCluster].
type otherAreas struct {
	admin  *admin.Client
	person string
}

func (o *otherAreas) call(ctx context.Context, do func(context.Context, *client.NodeCaller) error) error {
	ctx, cancel := context.WithTimeout(ctx, areaCallTime)
	defer cancel()
	return o.admin.Until(ctx, func(n *client.NodeCaller) (bool, error) {
		err := do(ctx, n)
		return err == nil, err
	})
}

// State prefers a voter that knows the registry's leader, because an old host may respond too.
func (o *otherAreas) State(ctx context.Context) (state restore.ClusterState, err error) {
	ctx, cancel := context.WithTimeout(ctx, areaCallTime)
	defer cancel()
	if err := o.admin.Responded(); err != nil {
		return state, err
	}
	for _, n := range o.admin.Nodes {
		if n.Status == nil || state.Status.GetRegistry().GetLeader() != "" {
			continue
		}
		var next restore.ClusterState
		if next, err = o.stateOf(ctx, n.Name); err == nil {
			state = next
		}
	}
	if state.Status != nil {
		return state, nil
	}
	return state, err
}

func (o *otherAreas) stateOf(ctx context.Context, node string) (state restore.ClusterState, _ error) {
	n, err := o.admin.Node(node, o.admin.Token)
	if err != nil {
		return state, err
	}
	if state.Status, err = n.Status(ctx); err != nil {
		return state, err
	}
	if state.Backup, err = n.GetBackup(ctx, &edgereelv1.GetBackupRequest{}); err != nil {
		return state, err
	}
	res, err := n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{})
	state.Placement = res.GetPlacement()
	return state, err
}

func (o *otherAreas) Invite(ctx context.Context, invitation *edgereelv1.Invitation) (token string, err error) {
	req := &edgereelv1.InviteRequest{Invitation: invitation, TtlSeconds: uint32(keystore.InvitationLife / time.Second), Person: o.person, Reason: "the restore of its area"}
	err = o.call(ctx, func(ctx context.Context, n *client.NodeCaller) error {
		res, err := n.Invite(ctx, req)
		token = res.GetToken()
		return err
	})
	return token, err
}

func (o *otherAreas) Join(ctx context.Context, token string, req *edgereelv1.JoinRequest) (res *edgereelv1.JoinResponse, err error) {
	own := o.admin.Token
	defer func() { o.admin.Token = own }()
	o.admin.Token = token
	err = o.call(ctx, func(ctx context.Context, n *client.NodeCaller) (err error) {
		res, err = n.Join(ctx, req)
		return err
	})
	return res, err
}

func (o *otherAreas) RemoveVoter(ctx context.Context, group uint32, node string) error {
	return o.call(ctx, func(ctx context.Context, n *client.NodeCaller) error {
		_, err := n.RemoveVoter(ctx, group, node)
		return err
	})
}
