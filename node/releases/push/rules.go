package push

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/web/gamerules"
)

// checkRules validates the rules in the PAR sheet, if there are any, against the admitted module.
func (p *pushed) checkRules(rules []byte) error {
	if len(rules) == 0 {
		return nil
	}
	if err := gamerules.Check(rules, p.admission.Manifest); err != nil {
		return api.RefuseWithHint("sheet_malformed", "Correct the rules and push again.", "the rules: %s", err)
	}
	decoded, err := gamerules.Decode(rules)
	p.hasPayTable = decoded.HasPayTable()
	return err
}

// comparePayTable compares a revision's pay table with the module's wins. It returns nil if there is no table.
func (p *pushed) comparePayTable(ctx context.Context, job Job) (*registry.PayTableFindings, error) {
	if !p.hasPayTable {
		return nil, nil
	}
	report, err := p.s.cfg.Gate.ComparePayTable(ctx, job)
	if refusal, refused := errors.AsType[*Refusal](err); refused {
		stopped := gate.Result{Name: gate.CheckPayTable, Verdict: gate.Unproved, Detail: refusal.Reason}
		report = &gate.Report{Checks: []gate.Result{stopped}}
	} else if err != nil {
		return nil, gateError(ctx, err)
	}
	return review.PayTableFindings(report), nil
}
