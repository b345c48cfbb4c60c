package gate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/internal/paths"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/gamelogic/table"
)

// decode loads the module as a node would, or reports the rule that it violates.
func (c *checker) decode(ctx context.Context) error {
	c.progress(StageDecode, 0, 1)
	defer c.progress(StageDecode, 1, 1)
	if c.cfg.Table != nil || table.Is(c.cfg.Wasm) {
		return c.openTable(ctx)
	}
	host, err := gamelogic.NewHost(ctx, c.hostConfig())
	if err != nil {
		return err
	}
	m, err := host.Load(ctx, c.cfg.Wasm)
	if err != nil {
		if err := errors.Join(context.Cause(ctx), host.Close()); err != nil {
			return err
		}
		c.refused(err)
		return nil
	}
	c.host, c.m, c.game, c.paths = host, m, m, paths.NewSample(c.cfg.Seed)
	c.brief = c.brief || m.Profile() != gamelogic.ProfilePure
	c.r.Manifest, c.r.Profile, c.r.ABI = m.Manifest(), string(m.Profile()), fmt.Sprintf("1.%d", m.ABIMinor())
	c.r.Fuel.PerStep, c.r.Fuel.PerInit = m.Fuel()
	version, _ := m.Budget()
	c.r.Meter = int(version)
	c.add(StageDecode, "admission", "", Pass, nil, "a host takes the module: %d bytes, within every limit of the profile %q", len(c.cfg.Wasm), c.r.Profile)
	return nil
}

// refused reports a load error, and names the check after the violated rule if there
// is one.
func (c *checker) refused(err error) {
	_, reason, found := strings.Cut(err.Error(), gamelogic.ErrRefusedModule.Error()+": ")
	if !found {
		reason = err.Error()
	}
	name, rule := "admission", (*meter.RefusedError)(nil)
	var figures []Figure
	switch {
	case errors.As(err, &rule):
		name = "admission-" + strings.ReplaceAll(string(rule.Rule), "_", "-")
		figures = []Figure{{"rule", string(rule.Rule)}}
		if rule.Rule == meter.RuleFormat && !bytes.HasPrefix(c.cfg.Wasm, []byte("\x00asm")) {
			reason += fmt.Sprintf(" (the file of %d bytes begins with %q)", len(c.cfg.Wasm), c.cfg.Wasm[:min(8, len(c.cfg.Wasm))])
		}
	case strings.HasPrefix(reason, "manifest"):
		name = "admission-manifest"
	case strings.Contains(reason, "export"):
		name = "admission-export"
	case strings.HasPrefix(reason, "ABI"):
		name = "admission-abi"
	}
	c.add(StageDecode, name, "", Fail, figures, "the module cannot be loaded: %s", reason)
}
