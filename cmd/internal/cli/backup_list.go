package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// backupList is `edgereel backup list`.
type backupList struct {
	targetFlags
	JSON bool `help:"Print JSON, see docs/cli-json.md."`
}

// backupListReport is the --json output of backup list.
type backupListReport struct {
	Schema  int             `json:"schema"`
	Backups []listedBackup  `json:"backups"` // one for each cluster and set of recipients
	Lineage []listedCluster `json:"lineage"`
}

type listedBackup struct {
	Cluster           string        `json:"cluster"`
	Series            string        `json:"series"` // the backup's directory below the cluster's
	Signer            string        `json:"signer"` // the value for --signer
	Recipients        []string      `json:"recipients"`
	LastPassedDrillMS int64         `json:"last_passed_drill_ms"` // 0 if no drill has passed
	Groups            []listedGroup `json:"groups"`
	Problems          []string      `json:"problems"` // the defects that were noticed while listing
}

type listedGroup struct {
	Group           uint32          `json:"group"`   // a shard ID, or 0 for the registry
	Windows         []backup.Window `json:"windows"` // the restorable periods, oldest first
	Seq             uint64          `json:"seq"`
	HistoryComplete bool            `json:"history_complete"` // whether all older segments or modules are uploaded
}

func (*backupList) Help() string {
	return `Shows the backups in a target, the keys that decrypt them, the times to which they can
be restored, and which cluster was restored from which. It needs neither a key nor a
running cluster. It does not check the contents; edgereel backup verify does.

Exit codes: 0 listed, 1 no backup or the target is unavailable, 2 usage.

Examples:
  edgereel backup list --target /mnt/backup
  edgereel backup list --config node.yaml --json`
}

// Run lists the backups.
func (c *backupList) Run(ctx context.Context, std *streams) error {
	store, cluster, err := c.openStore()
	if err != nil {
		return err
	}
	report, err := c.list(ctx, store, cluster)
	if err := errors.Join(err, store.Close()); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

func (c *backupList) list(ctx context.Context, store objectstore.Store, only string) (report backupListReport, err error) {
	report.Schema = 1
	clusters := []string{only}
	if only == "" {
		if clusters, err = backup.Clusters(ctx, store); err != nil {
			return report, err
		}
	}
	for _, cluster := range clusters {
		all, err := backup.ListSeries(ctx, store, cluster)
		if err != nil {
			return report, err
		}
		for _, s := range all {
			if c.Signer != "" && c.Signer != s.Signer() {
				continue
			}
			listed, err := listBackup(ctx, s)
			if err != nil {
				return report, err
			}
			report.Backups = append(report.Backups, listed)
		}
	}
	if len(report.Backups) == 0 {
		return report, errNoBackupIn(store)
	}
	for _, b := range report.Backups {
		if slices.ContainsFunc(report.Lineage, func(c listedCluster) bool { return c.Signer == b.Signer }) {
			continue
		}
		f, err := readFamily(ctx, &lineage.Target{Store: store, Signer: b.Signer})
		if err != nil {
			return report, err
		}
		report.Lineage = append(report.Lineage, f.rows()...)
	}
	return report, nil
}

func listBackup(ctx context.Context, s backup.Series) (listedBackup, error) {
	b := listedBackup{Cluster: s.Cluster, Series: s.ID, Signer: s.Signer(), Recipients: []string{}, Groups: []listedGroup{}, Problems: []string{}}
	keys, err := s.NewestKeys(ctx)
	if err = b.noteDefect(err); err != nil {
		return b, err
	}
	b.Recipients = append(b.Recipients, keys.Recipients...)
	for _, group := range keys.Groups {
		var windows []backup.Window
		head, err := s.Head(ctx, group)
		if err == nil {
			windows, err = s.Windows(ctx, group, head)
		}
		if err = b.noteDefect(err); err != nil {
			return b, err
		}
		b.Groups = append(b.Groups, listedGroup{group, append([]backup.Window{}, windows...), head.Seq, head.HistoryComplete})
	}
	_, passed, err := s.Drills(ctx)
	b.LastPassedDrillMS = passed.FinishedMS
	return b, err
}

// noteDefect records a defect, and returns any other error.
func (b *listedBackup) noteDefect(err error) error {
	if backup.DefectOf(err) == "" {
		return err
	}
	b.Problems = append(b.Problems, err.Error())
	return nil
}

func (r backupListReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for i, b := range r.Backups {
		if i > 0 {
			fmt.Fprintln(table)
		}
		fmt.Fprintf(table, "Cluster\t%q\nSeries\t%s\nSigner\t%s\nRecipients\t%s\nLast passed drill\t%s\n\nGROUP\tRESTORABLE FROM\tTO\tHISTORY\n",
			b.Cluster, b.Series, b.Signer, strings.Trim(fmt.Sprintf("%.70q", b.Recipients), "[]"), backupTime(b.LastPassedDrillMS))
		for _, g := range b.Groups {
			if len(g.Windows) == 0 {
				g.Windows = []backup.Window{{}}
			}
			for _, w := range g.Windows {
				fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", placement.GroupName(g.Group), backupTime(w.FromMS), backupTime(w.ToMS), historyState(g.HistoryComplete))
			}
		}
		for _, problem := range b.Problems {
			fmt.Fprintf(table, "Problem: %q\n", problem)
		}
	}
	if err := table.Flush(); err != nil || len(r.Lineage) < 2 {
		return err
	}
	fmt.Fprintln(out)
	return printLineage(out, r.Lineage)
}
