package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// defaultSegments applies only without --plan. Scripts that pass one expect the whole journal.
const defaultSegments uint64 = 16

func (b *backupRestore) isTakeover() bool { return b.As != nil && *b.As == lineage.Takeover }

// readPlan returns the zero value if the plan comes from the backup.
func (b *backupRestore) readPlan() (provision.Plan, error) {
	switch {
	case b.Plan != "":
		return provision.ReadRestorePlan(b.Plan)
	case b.isTakeover():
		return provision.Plan{}, nil
	}
	return provision.Plan{}, usage("pass --as takeover to replace production; any other restore needs a --plan with addresses of its own")
}

// open plans the restore, and sets Segments. Without --plan, it also sets plan and returns its text.
func (b *backupRestore) open(ctx context.Context, cfg restore.Config, plan *provision.Plan) (job *restore.Job, stored []byte, err error) {
	defaulted := b.Segments == nil
	if b.Segments = cmp.Or(b.Segments, new(uint64)); defaulted && b.Plan == "" {
		*b.Segments = defaultSegments
	}
	cfg.Segments = *b.Segments
	if job, err = restore.Open(ctx, cfg); err != nil || b.Plan != "" {
		return job, nil, err
	}
	if *plan, stored, err = job.StoredPlan(); errors.Is(err, restore.ErrNoPlan) {
		return nil, nil, usage("%w: pass --plan, with a new cluster ID", err)
	} else if err != nil {
		return nil, nil, err
	}
	// A default must not leave history where the voters may be unable to read it.
	if defaulted && (job.Outline().NeedsHistoryCommand || !job.ReadsTargetOf(*plan)) {
		cfg.Segments, *b.Segments = 0, 0
		job, err = restore.Open(ctx, cfg)
	}
	return job, stored, err
}

// printOtherTarget warns that the old voters may never see the record of a takeover.
func (b *backupRestore) printOtherTarget(out io.Writer, job *restore.Job) {
	if old, _, err := job.StoredPlan(); err == nil && b.isTakeover() && !job.ReadsTargetOf(old) {
		fmt.Fprintf(out, "The old voters read %s. If --target is a copy of it, stop them and the copying yourself; see docs/reference/restore.md#restore-an-off-site-copy.\n", old.Nodes[0].Config.Backup.Target.URL)
	}
}

// printOmitted names what a takeover with this plan would lose.
func (b *backupRestore) printOmitted(out io.Writer, job *restore.Job, plan provision.Plan) error {
	if !b.isTakeover() {
		return nil
	}
	settings, edges, err := job.Omitted(plan)
	if len(settings) > 0 {
		fmt.Fprintf(out, "The plan lacks these settings of the old voters. To keep them, add them to the plan or to each voter's node.yaml.\n\n%s\n", settings)
	}
	if len(edges) > 0 {
		fmt.Fprintf(out, "The plan lacks these edges, so invite them again afterwards: %s.\n", strings.Join(edges, ", "))
	}
	return err
}

// printHostNeeds lists what the nodes' settings name and no backup contains.
func printHostNeeds(out io.Writer, plan provision.Plan) {
	needs := map[string]string{}
	note := func(key, value string) {
		if value != "" {
			needs[key] = value
		}
	}
	for _, n := range plan.Nodes {
		for key, t := range map[string]config.Target{"backup.target": n.Config.Backup.Target, "storage.archive.target": n.Config.Storage.Archive.Target} {
			note(key, t.URL)
			note(key+".credentials_file", t.CredentialsFile)
			note(key+".ca_file", t.CAFile)
		}
		for _, w := range n.Config.SeamlessWallets {
			note("seamless_wallets["+w.Operator+"].key_file", w.KeyFile)
			note("seamless_wallets["+w.Operator+"].ca_file", w.CAFile)
		}
		note("storage.archive.folder", n.Config.Storage.Archive.Folder)
		note("analytics.secret_file", n.Config.Analytics.SecretFile)
		note("browser.cert", n.Config.Browser.Cert)
		note("browser.key", n.Config.Browser.Key)
	}
	if len(needs) > 0 {
		fmt.Fprintln(out, "\nBefore you start a node, give its host these files and targets if its node.yaml names them:")
	}
	for _, key := range slices.Sorted(maps.Keys(needs)) {
		fmt.Fprintf(out, "  %s\t%s\n", key, needs[key])
	}
	fmt.Fprintln(out)
}
