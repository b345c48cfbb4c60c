package studio

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/web/gamerules"
)

// ErrPayTable is the ErrUnproved of a game that pays something else than its rules promise.
var ErrPayTable = fmt.Errorf("%w", ErrUnproved)

// sheet returns the PAR sheet as a push would upload it. It leaves a fault of the module or of the
// sheet's figures to the report.
func (k *Check) sheet(ctx context.Context, file *gameFile) ([]byte, error) {
	if k.Par == "" {
		if k.Rules != "" {
			return nil, fmt.Errorf("%w: --rules needs --par, because the rules are part of the PAR sheet", ErrFlag)
		}
		return nil, nil
	}
	sheet, err := readSheet(k.Par)
	if err != nil {
		return nil, fmt.Errorf("read the PAR sheet: %w", err)
	}
	par, err := gate.ParsePAR(sheet)
	if err != nil || k.Rules == "" && len(par.Rules) == 0 {
		return sheet, nil //nolint:nilerr // the report names the fault
	}
	game, host, err := file.load(ctx)
	if err != nil {
		return sheet, nil //nolint:nilerr // the report names the fault
	}
	manifest := game.Manifest()
	if err := host.Close(); err != nil {
		return nil, err
	}
	if k.Rules == "" {
		if err := gamerules.Check(par.Rules, manifest); err != nil {
			return nil, fmt.Errorf("the rules in %s: %w", k.Par, err)
		}
	}
	return withRules(sheet, k.Rules, manifest)
}
