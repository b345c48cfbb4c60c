package gate

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/edgereel/edgereel/gamelogic/table"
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

// DefaultMaxRounds proves the RTP to half a percentage point if the standard deviation
// of a round's win is at most 17 times its cost. To check any game, use
// UnlimitedRounds and a Budget instead.
const DefaultMaxRounds = 400_000_000

// UnlimitedRounds is the MaxRounds that lets a check play as many rounds as it needs.
const UnlimitedRounds uint64 = math.MaxUint64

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
	// Progress, if not nil, is called with the progress of the current stage. Calls
	// are serialized. The unit depends on the stage, and total may grow.
	Progress func(stage Stage, done, total uint64)
	// Budget limits the CPU time of the check, including the time recorded in Resume;
	// 0 means no limit. When it runs out, Check returns a report in which whatever
	// lacks evidence is Unproved. The stages before enumeration and a first sample of
	// each mode always run, so a check can take somewhat longer.
	Budget time.Duration
	// CPUTime returns the CPU time that the process has used. If it is nil, the elapsed
	// time multiplied by Workers is used.
	CPUTime func() time.Duration
	// Estimate, if not nil, is called before enumeration starts and again as the work
	// proceeds. Calls are serialized with those of Progress and Checkpoint.
	Estimate func(Estimate)
	// Checkpoint, if not nil, is called with the state of the check after about every
	// ten seconds of CPU time, when the budget runs out and when ctx is canceled. An
	// unfinished enumeration is not part of the state. The callback may keep the slice.
	Checkpoint func(state []byte)
	// Resume is a state that Checkpoint received. The check continues from it and
	// produces the same report as without the interruption. A state that is corrupt, or
	// is for another module, sheet, seed or other settings, is ignored; Budget and
	// Workers may change. The state is trusted, so never accept one from a studio.
	Resume []byte
	// Table, if not nil, is checked in place of Wasm, without being loaded into memory.
	Table *table.File
	// Repeat, if not nil, returns the command that plays a round's script. The report then also has
	// one for each mode's largest win. By default, failures get a command for the file game.wasm.
	Repeat func(script string) string

	skipsBooks bool // a table's books are not read
}

// Estimate predicts the duration of a check from the rounds that it needs and the
// speed measured so far.
type Estimate struct {
	// Spent is the CPU time used so far, including the time recorded in Config.Resume.
	Spent time.Duration `json:"spent_ns"`
	// Needed is the CPU time of the complete check, including Spent.
	Needed time.Duration `json:"needed_ns"`
	// Remaining is the time until the report if each worker has a core to itself.
	Remaining time.Duration `json:"remaining_ns"`
	// OverBudget is set if Needed exceeds Config.Budget. The game is then likely to
	// need review.
	OverBudget bool `json:"over_budget"`
}

// DefaultMaxLeaves limits the enumeration of a mode to about a minute.
const DefaultMaxLeaves = 100_000_000

// Check runs every stage and returns the report. A module that fails the checks is not
// an error. Check returns an error only if cfg is invalid (ErrConfig), ctx is done, or
// cfg.Table cannot be read (table.ErrUnreadable).
func Check(ctx context.Context, cfg Config) (*Report, error) {
	return checkWith(ctx, cfg, (*checker).stages)
}

// checkWith loads the game, and runs the given stages on it.
func checkWith(ctx context.Context, cfg Config, stages func(*checker, context.Context) error) (*Report, error) {
	c, err := newChecker(cfg)
	if err != nil {
		return nil, err
	}
	r, err := c.runStages(ctx, stages)
	if err := cfg.Table.Err(); err != nil {
		return nil, err // the report would blame the game for the disk
	}
	return r, err
}
