package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
)

// clusterRecover is `edgereel cluster recover`.
type clusterRecover struct {
	Config string `help:"The configuration of the stopped node, on this machine." required:"" placeholder:"FILE" type:"path"`
	To     string `help:"Id of the new cluster; without it the folder is only looked at." placeholder:"CLUSTER"`
	Yes    bool   `help:"Do not ask."`
	JSON   bool   `help:"Print JSON, see docs/cli-json.md."`
}

// recoverReport is --json of cluster recover.
type recoverReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
	From   string `json:"from"`
	// To is the new cluster, "" where the folder was only looked at; Kept is
	// where the old folder lies then.
	To     string          `json:"to"`
	Kept   string          `json:"kept"`
	Groups []remainsReport `json:"groups"`
}

// remainsReport is what the folder knows of one group; shard 0 is the registry
// of releases. last_index 0 says that the folder has nothing of it.
type remainsReport struct {
	Shard       uint32   `json:"shard"`
	LastIndex   uint64   `json:"last_index"`
	LastTerm    uint64   `json:"last_term"`
	WrittenAtMS int64    `json:"written_at_ms"`
	ShardSeq    uint64   `json:"shard_seq"`
	Voters      []string `json:"voters"`
	// Outvoted says that a majority was found to hold something else than this copy.
	Outvoted bool `json:"outvoted,omitempty"`
}

// Help is shown by --help.
func (*clusterRecover) Help() string {
	return `Only after a majority of a shard's voters is lost for good: it makes a new cluster
of what one stopped node still has, in which that node votes alone. Look at every
survivor first (without --to) and take the one whose logs end in the highest term
and, of those, at the highest index. The old data folder is kept beside the new one.

It can lose what the lost voters acknowledged and this node never received; how
much that is cannot be known here. The new cluster has a new id, so that survivors
of the old one cannot come back with their disks: they join with empty ones. Every
shard begins a new epoch: the seeds of open sessions die, and open rounds are held
until two persons resolve them (edgereel round resolve).

Exit codes: 0 done or looked at, 1 refused, 2 usage.

Examples:
  edgereel cluster recover --config node.yaml
  edgereel cluster recover --config node.yaml --to prod-2`
}

// Run recovers.
func (r *clusterRecover) Run(ctx context.Context, std *streams) error {
	cfg, err := config.Read(r.Config)
	if err != nil {
		return err
	}
	remains, err := node.Remains(cfg, 0)
	if err != nil {
		return err
	}
	report := newRecoverReport(cfg, remains)
	if r.To == "" {
		return r.print(std.out, report)
	}
	if !r.Yes {
		if err := report.table(std.err); err != nil {
			return err
		}
		if err := r.ask(std); err != nil {
			return err
		}
	}
	_, report.Kept, err = node.Recover(cfg, r.To, 0)
	if _, gone := os.Stat(cfg.Data); report.Kept != "" || gone != nil { // the old folder has moved
		noteChange(ctx)
	}
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	report.To = r.To
	return r.print(std.out, report)
}

func newRecoverReport(cfg config.Config, remains []node.GroupRemains) *recoverReport {
	report := &recoverReport{Schema: 1, Node: cfg.Node, From: cfg.Cluster, Groups: []remainsReport{}}
	for _, g := range remains {
		one := remainsReport{Shard: g.Shard, LastIndex: g.LastIndex, LastTerm: g.LastTerm, ShardSeq: g.ShardSeq, Voters: notNil(g.Voters), Outvoted: g.Outvoted}
		if !g.Written.IsZero() {
			one.WrittenAtMS = g.Written.UnixMilli()
		}
		report.Groups = append(report.Groups, one)
	}
	return report
}

// errNotConfirmed ends the verb where the person thinks better of it.
var errNotConfirmed = errors.New("not confirmed, nothing was changed")

// ask wants the new id typed: a habit of answering yes must not be enough.
func (r *clusterRecover) ask(std *streams) error {
	fmt.Fprintf(std.err, `
Whatever the lost voters acknowledged after these entries is lost with them, and
how much that is cannot be known here. Seeds of open sessions die; open rounds are
held for resolution. Survivors cannot come back with their disks.
Type the id of the new cluster to go on: `)
	line, err := bufio.NewReader(std.in).ReadString('\n')
	if strings.TrimSpace(line) != r.To {
		if errors.Is(err, io.EOF) {
			return fmt.Errorf("%w: nobody answered, give --yes where nobody can", errNotConfirmed)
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
		_, err := fmt.Fprintf(out, "\nNothing was changed. Compare the other survivors, then name the new cluster with --to.\n")
		return err
	}
	_, err := fmt.Fprintf(out, `
%[1]s is now the only voter of cluster %[2]s. The old folder is %[3]s.
Next:
  1. Write "cluster: %[2]s" into %[4]s
  2. Issue its certificate, where the folder DIR of the authority is, and start it:
       edgereel cluster certificate --config %[4]s --authority DIR --new-authority
       edgereel node --config %[4]s
  3. Give its clients new tokens: edgereel cluster token --help
  4. Let the others join into empty folders: edgereel cluster invite --help. Without
     keys.authority, give them the id and a certificate: edgereel cluster join --config FILE
  5. Resolve the rounds that are held: edgereel round resolve
`, report.Node, report.To, report.Kept, r.Config)
	return err
}

func (r *recoverReport) table(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "What %s holds of cluster %s:\n\nGROUP\tLAST TERM\tLAST INDEX\tWRITTEN\tSEQUENCE AT LEAST\tVOTERS\n", r.Node, r.From)
	for _, g := range r.Groups {
		written, seq := "unknown", fmt.Sprint(g.ShardSeq)
		if g.WrittenAtMS > 0 {
			written = timeOf(g.WrittenAtMS)
		}
		if g.LastIndex == 0 {
			written = "nothing is here"
		}
		if g.Outvoted {
			written += ", DIFFERS from the majority"
		}
		if g.Shard == 0 {
			seq = "-"
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%s\t%s\t%s\n", groupName(g.Shard), g.LastTerm, g.LastIndex, written, seq, strings.Join(g.Voters, ", "))
	}
	return table.Flush()
}
