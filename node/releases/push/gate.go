package push

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
)

// Gate checks an untrusted module. It reports findings about the module as a result or
// as a [Refusal]. Any other error is a failure of this machine and implies nothing
// about the module.
type Gate interface {
	// Admit decodes, compiles and starts the module and returns its manifest. Its
	// resource limits are far above the needs of a legitimate module.
	Admit(ctx context.Context, job Job) (*Admission, error)
	// Prove runs the full release check. It calls the progress callback from a single
	// goroutine. The callback's total is 0 if the size of a stage is unknown.
	Prove(ctx context.Context, job Job, tell func(stage string, done, total uint64)) (*gate.Report, error)
	// ComparePayTable runs only the part of the check that depends on the rules in the PAR sheet.
	ComparePayTable(ctx context.Context, job Job) (*gate.Report, error)
}

// Kinds of games.
const (
	KindModule = "wasm"
	KindTable  = "table"
)

// Admission holds a module's manifest and its execution profile.
type Admission struct {
	Kind     string              `json:"kind"`
	Manifest *gamelogic.Manifest `json:"manifest"`
	Profile  string              `json:"profile"` // empty for a table
	// MeterVersion and FuelPerStep define how a step's computation is measured and
	// limited. Both are 0 for a game defined by an outcome table, which has no code.
	MeterVersion uint16 `json:"meter_version"`
	FuelPerStep  int64  `json:"fuel_per_step"`
}

// Job describes the module to check and the parameters of the check.
type Job struct {
	// Module is the path of the file, which is read up to a size limit. Digest is its
	// expected SHA-256.
	Module string
	Digest [32]byte
	PAR    []byte
	// Rounds is the minimum number of rounds to simulate per mode; 0 selects the
	// default. The check simulates more, up to MaxRounds, if that is needed to detect
	// an RTP shortfall of MarginRTP. See [gate.Config].
	Rounds, MaxRounds uint64
	MarginRTP         string
	Seed              uint64
	// FloorRTP is the minimum RTP of every mode, as a decimal. Empty means no minimum.
	FloorRTP string
	// Budget, Resume, Estimate and Checkpoint are optional, and are those of [gate.Config].
	Budget     time.Duration
	Resume     []byte
	Estimate   func(gate.Estimate)
	Checkpoint func(state []byte)
}

// Refusal is the error for a check that stopped because the module is invalid or
// exceeded a resource limit.
type Refusal struct {
	// Stage is the stage at which the check stopped.
	Stage string
	// Reason is a sentence without a full stop, for the studio.
	Reason string
}

func (r *Refusal) Error() string { return r.Reason }
