package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/cmd/internal/doctor/hostcheck"
	"github.com/edgereel/edgereel/node/config"
)

// nodeGroup is `edgereel node`. Its commands run on a node's own host.
type nodeGroup struct {
	Run    nodeCommand `cmd:"" default:"withargs" help:"Run one regional node."`
	Reload nodeReload  `cmd:"" help:"Make a running node reload its node.yaml."`
	Join   nodeJoin    `cmd:"" help:"Join this host to a running cluster with a token."`
	Check  nodeCheck   `cmd:"" help:"Check this host before starting a node on it."`
	Wrap   nodeWrap    `cmd:"" help:"Show or change how a node's keys are encrypted."`
}

func (*nodeGroup) Help() string {
	return `edgereel node --config FILE is short for edgereel node run --config FILE.`
}

type nodeCheck struct {
	Config string        `help:"Configuration of the node." required:"" placeholder:"FILE" type:"path"`
	Wait   time.Duration `help:"How long to wait for other nodes to respond." default:"10s" placeholder:"DURATION" name:"timeout"`
	JSON   bool          `help:"Print JSON, see docs/cli-json.md."`
}

// nodeCheckReport is the --json output of node check.
type nodeCheckReport struct {
	Schema   int               `json:"schema"`
	Node     string            `json:"node"`
	OK       bool              `json:"ok"` // true if no check failed; there may be warnings
	Findings []finding.Finding `json:"findings"`
}

func (*nodeCheck) Help() string {
	return `Checks the node's certificate and keys, the system's resource limits, the disk, the
clock, and connectivity to and from the other nodes. It listens on the node's
addresses, so the node must be stopped. If no node is running yet, run it on all
hosts at the same time so that they can test each other.

Exit codes: 0 no check failed, 2 usage, 10 a check failed.

Examples:
  edgereel node check --config node.yaml
  edgereel node check --config node.yaml --timeout 5m
  edgereel node check --config node.yaml --json | jq -r '.findings[] | select(.state != "fine") | .do'`
}

// Run checks the host.
func (n *nodeCheck) Run(ctx context.Context, std *streams) error {
	if n.Wait <= 0 {
		return usage("--wait %s must be positive, for example 30s", n.Wait)
	}
	cfg, err := config.Load(n.Config)
	if err != nil {
		return &failure{ExitUsage, err}
	}
	fmt.Fprintf(std.err, "Checking this host, and waiting up to %s for other nodes.\n", n.Wait)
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
