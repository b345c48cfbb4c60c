package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// clusterRecover is `edgereel cluster recover`.
type clusterRecover struct {
	Config       string         `help:"The configuration of the stopped node, on this machine." required:"" placeholder:"FILE" type:"path"`
	To           string         `help:"Id of the new cluster. Without it, the command only inspects the data directory." placeholder:"CLUSTER"`
	From         []string       `help:"The data directory of another stopped survivor, copied or mounted on this machine. Repeatable." placeholder:"DIR" type:"path" sep:"none"`
	AllowMissing bool           `help:"Continue even if the backup has operations that these disks lack, if a restore has replaced them or, with --from, if no survivor has a rotated key or the module of a running game."`
	Area         string         `help:"Recover only this area, while the others keep playing. It needs --identity." placeholder:"AREA"`
	Identity     string         `help:"With --area, the file with the backup's private key." placeholder:"FILE" type:"path"`
	Cluster      string         `help:"With --area, the administrators' cluster file or name (default: $$EDGEREEL_CLUSTER)." placeholder:"FILE" type:"path"`
	Out          string         `help:"With --area, the directory for the area's voters (default: CLUSTER-AREA)." placeholder:"DIR" type:"path"`
	Wait         *time.Duration `help:"With --area, how long to wait for the old hosts' last uploads, as in backup restore." placeholder:"DURATION"`
	DryRun       bool           `help:"Only inspect the data directories, even with --to."`
	Yes          bool           `help:"Do not ask for confirmation."`
	JSON         bool           `help:"Print JSON, see docs/cli-json.md."`
}

// recoverReport is the --json output of cluster recover.
type recoverReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
	From   string `json:"from"`
	// To is the id of the new cluster, and Kept is the new path of the old data
	// directory. Both are empty if the directory was only inspected.
	To     string          `json:"to"`
	Kept   string          `json:"kept"`
	Groups []remainsReport `json:"groups"`
	// Missing describes the keys and modules that the new cluster lacks.
	Missing []string `json:"missing,omitempty"`
}

// remainsReport is the stored state of one Raft group. Shard 0 is the release
// registry. If last_index is 0, the data directory has nothing for the group.
type remainsReport struct {
	Shard       uint32   `json:"shard"`
	LastIndex   uint64   `json:"last_index"`
	LastTerm    uint64   `json:"last_term"`
	WrittenAtMS int64    `json:"written_at_ms"`
	ShardSeq    uint64   `json:"shard_seq"`
	Voters      []string `json:"voters"`
	// Outvoted is true if this replica was found to differ from a majority.
	Outvoted bool `json:"outvoted,omitempty"`
	// Source is the survivor that supplies the group.
	Source string `json:"source,omitempty"`
	// LostFromSeq is the first sequence of the old cluster that the recovered shard lacks.
	// It is absent for the registry and if the directory was only inspected.
	LostFromSeq uint64 `json:"lost_from_seq,omitempty"`
}

func (*clusterRecover) Help() string {
	return `Use this only if a shard has permanently lost its quorum. It creates a new cluster
with one stopped node as the only voter. Run it on that node's host, as the node's
user, and name the data directories of all other survivors with --from. Each shard
and the registry come from the survivor whose log ends in the highest term and,
among those, at the highest index.

The command checks that the result starts, and keeps the old data in a subdirectory
of the data directory. If it is interrupted, run it again.

Operations that no survivor received are lost. The command prints the first
sequence that each shard may have lost, but cannot tell how many there are.

The new cluster has a new id, so the other survivors cannot rejoin with their old
data and must join with empty data directories. Every shard starts a new epoch. The
seeds of open sessions become invalid, and open rounds are frozen until two
approvers resolve them (edgereel round resolve).

With --area, the cluster keeps its id, and the other areas keep playing. The command adds
the survivors' logs to the area's backup, and otherwise works and reports like edgereel
backup restore --area. It writes a new directory for each of the area's voters.

Exit codes: 0 recovered or inspected, 1 rejected, 2 usage.

Examples:
  edgereel cluster recover --config node.yaml --dry-run
  edgereel cluster recover --config node.yaml --to prod-2
  edgereel cluster recover --config node.yaml --from /mnt/us-east-1/data --to prod-2
  edgereel cluster recover --config node.yaml --area us --identity key.txt`
}

// Run inspects the data directory and, with --to, creates a new cluster from it.
func (r *clusterRecover) Run(ctx context.Context, std *streams) error {
	cfg, err := config.Read(r.Config)
	if err != nil {
		return err
	}
	defer warnOfOtherOwner(std.err, cfg.Data)
	if r.Area != "" {
		return r.recoverArea(ctx, std, cfg)
	}
	opts := rebuild.RecoverOptions{From: r.From, AllowMissing: r.AllowMissing}
	remains, err := rebuild.Remains(cfg, opts)
	recovers := r.To != "" && !r.DryRun
	resume := recovers && errors.Is(err, rebuild.ErrInterrupted)
	if err != nil && !resume {
		return err
	}
	report := newRecoverReport(cfg, remains)
	if !recovers {
		return r.print(std.out, report)
	}
	if !r.Yes && !resume {
		if err := report.table(std.err); err != nil {
			return err
		}
		if err := r.ask(std); err != nil {
			return err
		}
	}
	result, err := rebuild.Recover(ctx, cfg, r.To, opts)
	if result.Kept != "" {
		noteChange(ctx)
	}
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	// If the release registry has no data, result.Groups omits it. Add it back so that
	// the report shows it as empty.
	empty := slices.DeleteFunc(remains, func(g rebuild.GroupRemains) bool { return g.LastIndex > 0 })
	report = newRecoverReport(cfg, slices.Concat(result.Groups, empty))
	report.To, report.Kept, report.Missing = r.To, result.Kept, result.Missing
	return r.print(std.out, report)
}

func newRecoverReport(cfg config.Config, remains []rebuild.GroupRemains) *recoverReport {
	report := &recoverReport{Schema: 1, Node: cfg.Node, From: cfg.Cluster, Groups: []remainsReport{}}
	for _, g := range remains {
		one := remainsReport{Shard: g.Shard, LastIndex: g.LastIndex, LastTerm: g.LastTerm, ShardSeq: g.ShardSeq, Voters: notNil(g.Voters), Outvoted: g.Outvoted}
		one.Source, one.LostFromSeq = g.Node, g.LostFromSeq
		if !g.Written.IsZero() {
			one.WrittenAtMS = g.Written.UnixMilli()
		}
		report.Groups = append(report.Groups, one)
	}
	return report
}

// errNotConfirmed is returned if the user does not confirm the recovery.
var errNotConfirmed = errors.New("not confirmed, nothing was changed")

// ask makes the user type the new cluster's id. A yes/no prompt would be too easy to
// confirm out of habit.
func (r *clusterRecover) ask(std *streams) error {
	fmt.Fprintf(std.err, `
Any operation that the lost voters acknowledged after these entries will be lost,
and this node cannot tell how many there are. The seeds of open sessions become
invalid, and open rounds are frozen until they are resolved. The other survivors
cannot rejoin with their old data.
Type the id of the new cluster to continue: `)
	line, err := bounded.Answer(std.in)
	if line != r.To {
		if errors.Is(err, io.EOF) {
			return fmt.Errorf("%w: standard input is closed; pass --yes to run without a prompt", errNotConfirmed)
		}
		return errNotConfirmed
	}
	return nil
}

func (r *clusterRecover) print(out io.Writer, report *recoverReport) error {
	if r.JSON {
		return printJSON(out, report)
	}
	if err := report.table(out); err != nil {
		return err
	}
	if report.To == "" {
		_, err := fmt.Fprintf(out, "\nNothing was changed. Add all other survivors with --from, then name the new cluster with --to.\n")
		return err
	}
	report.printLosses(out)
	_, err := fmt.Fprintf(out, `
%[1]s is now the only voter of cluster %[2]s. The old data is in %[3]s.
Next, on this host and as the node's user:
  1. Write "cluster: %[2]s" into %[4]s
  2. Copy the CA directory here as DIR, with wrap-key.txt and cluster.json next to
     it. Issue a certificate and a token, then start the node:
       edgereel cluster certificate --config %[4]s --authority DIR --new-authority
       edgereel cluster issue-token NAME --role operator,auditor,admin,studio --config %[4]s --into DIR/../cluster.json
       cp DIR/ca.pem DIR/../cluster-ca.pem
       edgereel node --config %[4]s
Then, on the administrator's machine:
  3. Move those files back, and issue all clients new tokens: edgereel cluster issue-token --help
  4. Join the other nodes with empty data directories: edgereel cluster invite --help
     Without keys.authority, give each the new cluster id and a certificate, and run:
       edgereel cluster join --config FILE
  5. Have the casinos repeat their calls from shortly before the failure.
  6. %[5]s
`, report.Node, report.To, report.Kept, r.Config, doctorStep)
	return err
}

func (r *recoverReport) printLosses(out io.Writer) {
	fmt.Fprintln(out)
	for _, g := range r.Groups {
		switch {
		case g.LostFromSeq == 0:
		case g.LostFromSeq <= g.ShardSeq:
			fmt.Fprintf(out, "Shard %d: sequences %d to %d are lost, and later ones may be. The old journal of %s has their records, but its Raft log ends earlier.\n",
				g.Shard, g.LostFromSeq, g.ShardSeq, g.Source)
		default:
			fmt.Fprintf(out, "Shard %d: sequences from %d on may be lost.\n", g.Shard, g.LostFromSeq)
		}
	}
	for _, what := range r.Missing {
		fmt.Fprintf(out, "The new cluster lacks %s.\n", what)
	}
}

func (r *recoverReport) table(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Data on %s for cluster %s:\n\nGROUP\tLAST TERM\tLAST INDEX\tWRITTEN\tSEQUENCE AT LEAST\tVOTERS\tSOURCE\n", r.Node, r.From)
	for _, g := range r.Groups {
		written, seq := "unknown", fmt.Sprint(g.ShardSeq)
		if g.WrittenAtMS > 0 {
			written = timeOf(g.WrittenAtMS)
		}
		if g.LastIndex == 0 {
			written = "no data"
		}
		if g.Outvoted {
			written += ", DIFFERS from the majority"
		}
		if g.Shard == 0 {
			seq = "-"
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%s\t%s\t%s\t%s\n", placement.GroupName(g.Shard), g.LastTerm, g.LastIndex, written, seq, strings.Join(g.Voters, ", "), g.Source)
	}
	return table.Flush()
}
