package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/hostcheck"
	"github.com/edgereel/edgereel/node/config"
)

// nodeGroup is `edgereel node`, which runs one, and the verbs for its host.
type nodeGroup struct {
	Run    nodeCommand `cmd:"" default:"withargs" help:"Run one regional node."`
	Reload nodeReload  `cmd:"" help:"Have a running node take the changes of its node.yaml."`
	Join   nodeJoin    `cmd:"" help:"Let this host join a running cluster by a token."`
	Check  nodeCheck   `cmd:"" help:"Look at this host before a node is started on it."`
	Wrap   nodeWrap    `cmd:"" help:"Show or change what wraps the keys of a node."`
}

// Help is shown by --help.
func (*nodeGroup) Help() string {
	return `edgereel node --config FILE is short for edgereel node run --config FILE.`
}

type nodeCheck struct {
	Config string        `help:"Configuration of the node." required:"" placeholder:"FILE" type:"path"`
	Wait   time.Duration `help:"How long to look for nodes that do not answer." default:"10s" placeholder:"DURATION"`
	JSON   bool          `help:"Print JSON, see docs/cli-json.md."`
}

// nodeCheckReport is --json of node check.
type nodeCheckReport struct {
	Schema   int               `json:"schema"`
	Node     string            `json:"node"`
	OK       bool              `json:"ok"` // nothing failed; there may be warnings
	Findings []finding.Finding `json:"findings"`
}

// Help is shown by --help.
func (*nodeCheck) Help() string {
	return `Looks at the node's certificate and keys, at what the system lets it have, at its disk and
clock, and whether it and the other nodes reach each other. It listens on the node's
addresses for that, so the node must not run. Where no node runs yet, run it on all hosts
at the same time: they find each other.

Exit codes: 0 nothing failed, 2 usage, 10 something failed.

Examples:
  edgereel node check --config node.yaml
  edgereel node check --config node.yaml --wait 5m
  edgereel node check --config node.yaml --json | jq -r '.findings[] | select(.state != "fine") | .do'`
}

// Run checks the host.
func (n *nodeCheck) Run(ctx context.Context, std *streams) error {
	if n.Wait <= 0 {
		return usage("--wait %s is no time to wait; write it like 30s", n.Wait)
	}
	cfg, err := config.Load(n.Config)
	if err != nil {
		return &failure{ExitUsage, err}
	}
	fmt.Fprintf(std.err, "Looks at this host, and for other nodes for up to %s.\n", n.Wait)
	report := nodeCheckReport{Schema: 1, Node: cfg.Node, Findings: hostcheck.Run(ctx, cfg, n.Wait)}
	report.OK = finding.OK(report.Findings)
	if n.JSON {
		err = printJSON(std.out, report)
	} else {
		err = finding.Print(std.out, report.Findings)
	}
	if err == nil && !report.OK {
		return errVerdict
	}
	return err
}
