package cli

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// operatorGroup is `edgereel operator`.
type operatorGroup struct {
	Set    operatorSet    `cmd:"" help:"Change an operator's profile in every shard."`
	Access operatorAccess `cmd:"" help:"Show or change an operator's signing keys and allowed networks."`
}

type operatorSet struct {
	reachFlags
	Operator       string  `arg:"" help:"Operator id from node.yaml."`
	SecondApprover string  `help:"Whether withdrawals and reversals need a second approver: true or false." enum:",true,false" default:"" placeholder:"BOOL"`
	MinCycleMS     *int64  `name:"min-cycle-ms" help:"Minimum time between two rounds of a wallet." placeholder:"MS"`
	Jurisdiction   *string `help:"Jurisdiction to record in the ledger." placeholder:"CODE"`
	Reason         string  `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
}

// operatorReport is the --json output of operator set.
type operatorReport struct {
	Schema   int    `json:"schema"`
	Operator string `json:"operator"`
	Shards   int    `json:"shards"` // the number of shards that have the new profile, which is all of them
}

// Help is shown by --help.
func (*operatorSet) Help() string {
	return `Changes only the settings that you pass. node.yaml provides an operator's initial
profile; later changes must use this command. It requires the admin role.

Exit codes: 0 all shards updated, 1 rejected or some shards remain (run it again), 2
usage.

Examples:
  edgereel operator set demo --second-approver true --reason "policy 4"
  edgereel operator set demo --min-cycle-ms 2500 --reason "new licence" --json`
}

// Run changes the operator's profile in every shard.
func (o *operatorSet) Run(ctx context.Context, std *streams) error {
	req, err := o.request()
	if err != nil {
		return err
	}
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	res, err := c.Operator(file.OperatorToken).SetOperator(ctx, req)
	if err != nil {
		return err
	}
	report := &operatorReport{Schema: 1, Operator: o.Operator, Shards: len(res.GetPositions())}
	if o.JSON {
		return printJSON(std.out, report)
	}
	_, err = fmt.Fprintf(std.out, "updated the profile of %s in %d shards\n", report.Operator, report.Shards)
	return err
}

func (o *operatorSet) request() (*edgereelv1.SetOperatorRequest, error) {
	req := &edgereelv1.SetOperatorRequest{Operator: o.Operator, Jurisdiction: o.Jurisdiction, MinCycleMs: o.MinCycleMS, Reason: o.Reason}
	if yes, err := strconv.ParseBool(o.SecondApprover); err == nil {
		req.SecondApprover = &yes
	}
	if req.Jurisdiction == nil && req.MinCycleMs == nil && req.SecondApprover == nil {
		return nil, usage("pass at least one of --second-approver, --min-cycle-ms and --jurisdiction")
	}
	if strings.TrimSpace(o.Reason) == "" {
		return nil, usage("--reason must not be empty")
	}
	return req, nil
}
