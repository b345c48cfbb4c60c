package gamelogic

import (
	"cmp"

	"github.com/tetratelabs/wazero/api"

	"github.com/edgereel/edgereel/gamelogic/meter"
)

// Profile selects the limits and features that apply to a module. The module's imports
// determine its profile.
type Profile string

// The profiles.
const (
	// ProfilePure modules use only integers and import only the draw functions.
	ProfilePure Profile = "pure"
	// ProfileWASI modules include a language runtime and import WASI stubs that return
	// constant results. They are larger and slower, and have their own limits.
	ProfileWASI Profile = "wasi"
)

// wasiModule is the module from which the Go and TinyGo runtimes import system calls.
const wasiModule = "wasi_snapshot_preview1"

// profileOf determines a binary's profile from its imports. It returns ProfilePure for
// a malformed binary, and leaves it to validation to report the error.
func profileOf(wasm []byte) Profile {
	if meter.ImportsFrom(wasm, wasiModule) {
		return ProfileWASI
	}
	return ProfilePure
}

// limits returns the profile's ABI v1 limits, including its allowed imports.
func (p Profile) limits() meter.Limits {
	limits := meter.DefaultLimits()
	limits.Bytes, limits.MemoryPages = MaxModule, MaxMemoryPages
	limits.Imports = map[string]string{"edgereel.draw": "i>i", "edgereel.draw_many": "iii>"}
	if p == ProfileWASI {
		imports := limits.Imports
		limits = meter.RuntimeLimits()
		for _, f := range wasiFunctions() {
			imports[wasiModule+"."+f.name] = f.signature
		}
		limits.Imports, limits.DetachData = imports, true
	}
	return limits
}

// budgets returns the fuel limits of a step and of an initialization call.
func (p Profile) budgets(cfg *HostConfig) (step, start int64) {
	step, start = DefaultFuelPerStep, DefaultFuelPerInit
	if p == ProfileWASI {
		step, start = DefaultWASIFuelPerStep, DefaultWASIFuelPerInit
	}
	return cmp.Or(cfg.FuelPerStep, step), cmp.Or(cfg.FuelPerInit, start)
}

func (p Profile) features() api.CoreFeatures {
	if p == ProfileWASI {
		return meter.FloatFeatures
	}
	return meter.Features
}
