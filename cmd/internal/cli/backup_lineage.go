package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// listedCluster is one row of a lineage. A parent comes before its children.
type listedCluster struct {
	Cluster    string   `json:"cluster"`
	Signer     string   `json:"signer"`
	Parent     string   `json:"parent"`      // empty if none is recorded
	Role       string   `json:"role"`        // takeover, copy or undeclared; empty if the cluster has no record
	PointMS    int64    `json:"point_ms"`    // the time to which the parent was restored, or 0
	ReplacedBy string   `json:"replaced_by"` // the takeover that stops this cluster's writes, or empty
	Successors []string `json:"successors"`  // later clusters that may be serving as well
	HasBackup  bool     `json:"has_backup"`

	// branch is the drawing that precedes the name.
	branch string
}

// family is the lineage of one signer's clusters.
type family struct {
	target   *lineage.Target
	tree     lineage.Tree
	backedUp []string
}

func readFamily(ctx context.Context, target *lineage.Target) (family, error) {
	backups, err := target.Backups(ctx)
	if err != nil {
		return family{}, err
	}
	tree, err := target.Read(ctx)
	return family{target, tree, slices.Sorted(maps.Keys(backups))}, err
}

// servingClusters drops the copies and the replaced clusters. It returns nothing if the clusters
// have different signers, because they are then different ledgers.
func servingClusters(ctx context.Context, store objectstore.Store, clusters []string) ([]string, error) {
	target := lineage.Target{Store: store}
	for _, cluster := range clusters {
		series, err := backup.ListSeries(ctx, store, cluster)
		if err != nil {
			return nil, err
		}
		for _, s := range series {
			if target.Signer = cmp.Or(target.Signer, s.Signer()); target.Signer != s.Signer() {
				return nil, nil
			}
		}
	}
	tree, err := target.Read(ctx)
	return slices.DeleteFunc(slices.Clone(clusters), func(c string) bool { return tree.CopyOf(c) != "" || tree.ReplacedBy(c) != "" }), err
}

func (f family) clusters() []string { return f.tree.Clusters(f.backedUp...) }

func (f family) rows() (rows []listedCluster) {
	all := f.clusters()
	var addChildren func(parent, indent string)
	addChildren = func(parent, indent string) {
		children := slices.DeleteFunc(slices.Clone(all), func(cluster string) bool { return f.tree.Of(cluster).Parent != parent })
		for i, cluster := range children {
			r, branch, below := f.tree.Of(cluster), "├─ ", "│  "
			if parent == "" {
				branch, below = "", ""
			} else if i == len(children)-1 {
				branch, below = "└─ ", "   "
			}
			row := listedCluster{
				Cluster: cluster, Signer: f.target.Signer, Parent: parent, PointMS: r.PointMS, ReplacedBy: f.tree.ReplacedBy(cluster),
				Successors: append([]string{}, f.tree.Successors(cluster)...), HasBackup: slices.Contains(f.backedUp, cluster), branch: indent + branch,
			}
			if r.Cluster != "" {
				row.Role = r.Role.String()
			}
			rows = append(rows, row)
			addChildren(cluster, indent+below)
		}
	}
	addChildren("", "")
	return rows
}

func printLineage(out io.Writer, rows []listedCluster) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "LINEAGE\tROLE\tRESTORED TO\tSTATE")
	for _, c := range rows {
		name, point, state := fmt.Sprintf("%s%q", c.branch, c.Cluster), "-", "accepts writes"
		if c.PointMS != 0 {
			point = backupTime(c.PointMS)
		}
		if c.ReplacedBy != "" {
			state = fmt.Sprintf("replaced by %q", c.ReplacedBy)
		} else if len(c.Successors) > 0 {
			state += ", although it has a successor"
		}
		if !c.HasBackup {
			state += "; no backup in this target"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", name, cmp.Or(c.Role, "-"), point, state)
	}
	return table.Flush()
}

func printUnreached(out io.Writer, clusters []string) {
	for _, cluster := range clusters {
		fmt.Fprintf(out, "Cluster %s has no backup in this target, so it may keep taking money. Stop it, or copy %s to its target afterwards.\n", cluster, lineage.Prefix)
	}
}
