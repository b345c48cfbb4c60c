package gamelogic

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic/meter"
)

// Budget returns the meter version and the fuel limit that apply to each step.
// Together they determine which steps run out of fuel, so a round must be replayed
// with the budget that it was played with.
func (m *Module) Budget() (meterVersion uint16, fuelPerStep uint64) {
	return m.meter, uint64(m.fuelPerStep)
}

// Meters reports whether the module can run under the given meter version.
func (m *Module) Meters(meterVersion uint16) bool {
	return meterVersion == m.meter || meterVersion >= meter.Oldest && meterVersion < m.meter
}

// Under returns the module compiled with the given version of the fuel meter. Older
// versions are needed because a game release always runs with the meter version that
// it was checked with. The first call for an older version recompiles the module.
func (m *Module) Under(ctx context.Context, meterVersion uint16) (*Module, error) {
	switch {
	case meterVersion == m.meter:
		return m, nil
	case !m.Meters(meterVersion):
		return nil, fmt.Errorf("gamelogic: meter version %d is not available for module %x", meterVersion, m.digest[:6])
	}
	at := &m.earlier[meterVersion]
	if e := at.Load(); e != nil {
		return e, nil
	}
	if err := m.host.takeLoading(ctx); err != nil {
		return nil, err
	}
	defer func() { <-m.host.loading }()
	if e := at.Load(); e != nil {
		return e, nil
	}
	if m.host.Module(m.digest) != m {
		return nil, ErrUnloaded
	}
	e, err := newModule(ctx, m.host, m.digest, m.wasm, int(meterVersion))
	if err != nil {
		return nil, fmt.Errorf("load module %x under meter version %d: %w", m.digest[:6], meterVersion, err)
	}
	e.gone = m.gone
	at.Store(e)
	return e, nil
}
