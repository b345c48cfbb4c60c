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
	Set operatorSet `cmd:"" help:"Change an operator's profile in every shard."`
}

type operatorSet struct {
	reachFlags
	Operator       string  `arg:"" help:"Id of the operator, as node.yaml names it."`
	SecondApprover string  `help:"Whether withdrawals and reversals need a second person: true or false." enum:",true,false" default:"" placeholder:"BOOL"`
	MinCycleMS     *int64  `name:"min-cycle-ms" help:"Shortest time between two rounds of a wallet." placeholder:"MS"`
	Jurisdiction   *string `help:"Jurisdiction, as the ledger notes it." placeholder:"CODE"`
	Reason         string  `help:"Why, for the ledger." required:"" placeholder:"TEXT"`
}

// operatorReport is --json of operator set.
type operatorReport struct {
	Schema   int    `json:"schema"`
	Operator string `json:"operator"`
	Shards   int    `json:"shards"` // how many have the profile now: all of them
}

// Help is shown by --help.
func (*operatorSet) Help() string {
	return `What is not named stays as it is. node.yaml founds a profile once; this changes it.
It needs a token with the role admin.

Exit codes: 0 every shard has it, 1 refused or shards are left (repeat it), 2 usage.

Examples:
  edgereel operator set demo --second-approver true --reason "policy 4"
  edgereel operator set demo --min-cycle-ms 2500 --reason "new licence" --json`
}

// Run changes the profile.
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
	_, err = fmt.Fprintf(std.out, "the profile of %s is changed in %d shards\n", report.Operator, report.Shards)
	return err
}

func (o *operatorSet) request() (*edgereelv1.SetOperatorRequest, error) {
	req := &edgereelv1.SetOperatorRequest{Operator: o.Operator, Jurisdiction: o.Jurisdiction, MinCycleMs: o.MinCycleMS, Reason: o.Reason}
	if yes, err := strconv.ParseBool(o.SecondApprover); err == nil {
		req.SecondApprover = &yes
	}
	if req.Jurisdiction == nil && req.MinCycleMs == nil && req.SecondApprover == nil {
		return nil, usage("name what to change: --second-approver, --min-cycle-ms or --jurisdiction")
	}
	if strings.TrimSpace(o.Reason) == "" {
		return nil, usage("--reason must not be empty")
	}
	return req, nil
}
