package push

import (
	"github.com/edgereel/edgereel/api"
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
	return nil
}
