package gate

import (
	"context"
	"errors"
)

// ErrConfig means that the Config is invalid.
var ErrConfig = errors.New("gate: bad configuration")

// Stage names one phase of Check. It is used to report progress and to group results.
type Stage string

// Stages in their order.
const (
	StageDecode      Stage = "decode"      // the binary and its limits
	StageManifest    Stage = "manifest"    // consistency of the manifest
	StagePAR         Stage = "par"         // the PAR sheet, and whether it matches the manifest
	StageDeterminism Stage = "determinism" // replays in fresh instances, in the interpreter and in random order
	StageFuzz        Stage = "fuzz"        // random inputs and states
	StageExact       Stage = "exact"       // enumeration of all draws, if feasible
	StageSimulate    Stage = "simulate"    // Monte Carlo simulation
	StageFigures     Stage = "figures"     // declared figures compared with exact and simulated ones
)

// Stages returns all stages in the order in which they run.
func Stages() []Stage {
	return []Stage{StageDecode, StageManifest, StagePAR, StageDeterminism, StageFuzz, StageExact, StageSimulate, StageFigures}
}

// DefaultMarginRTP is half a percentage point. A mode fails if its RTP is that far
// below the declared RTP.
const DefaultMarginRTP = "0.005"

// DefaultRounds is the default number of rounds simulated per mode.
const DefaultRounds = 1_000_000

// DefaultMaxRounds is a suitable MaxRounds for checking a game release. Simulating
// that many rounds takes minutes. It proves the RTP to half a percentage point if the
// standard deviation of a round's win is at most 17 times its cost.
const DefaultMaxRounds = 400_000_000

// Config specifies what to check and how thoroughly.
type Config struct {
	Wasm []byte // the module as its studio built it
	PAR  []byte // contents of par.json; the check fails if it is empty
	// Rounds is the number of rounds to simulate per mode; 0 means DefaultRounds.
	Rounds uint64
	// MaxRounds limits the simulation of a mode that is too large to enumerate. Such a
	// simulation continues beyond Rounds until it proves the RTP to within MarginRTP
	// or reaches MaxRounds. If MaxRounds is 0 or less than Rounds, the simulation is
	// not extended.
	MaxRounds uint64
	// MarginRTP is the RTP shortfall that the simulation must be able to detect, as a
	// decimal; empty means DefaultMarginRTP.
	MarginRTP string
	// Seed of the simulation, the fuzzing and the shuffling.
	Seed uint64
	// FloorRTP is the minimum RTP that the jurisdiction allows in any mode, as a
	// decimal such as "0.85"; empty means no minimum.
	FloorRTP string
	// MaxLeaves limits the draw sequences enumerated per mode; 0 means
	// DefaultMaxLeaves.
	MaxLeaves uint64
	// Workers is the number of parallel workers; 0 means GOMAXPROCS. It does not
	// affect the report.
	Workers int
	// CompileCacheDir keeps compiled code between runs; empty means none.
	CompileCacheDir string
	// Progress, if not nil, is called with the progress of the current stage. Calls
	// are serialized. The unit depends on the stage, and total may grow.
	Progress func(stage Stage, done, total uint64)
}

// DefaultMaxLeaves limits the enumeration of a mode to about a minute.
const DefaultMaxLeaves = 100_000_000

// Check runs every stage and returns the report. A module that fails the checks is not
// an error. Check returns an error only if cfg is invalid (ErrConfig) or ctx is done.
func Check(ctx context.Context, cfg Config) (*Report, error) {
	c, err := newChecker(cfg)
	if err != nil {
		return nil, err
	}
	return c.run(ctx)
}
