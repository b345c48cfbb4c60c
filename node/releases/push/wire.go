package push

import (
	"encoding/json"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
)

// ChildVersion is the version of the protocol between a node and the child process
// that checks a module. Their versions can differ only if the binary was replaced on
// disk after the node started.
const ChildVersion = 2

// The phases of a release check, each of which runs in its own child process.
const (
	PhaseAdmit = "admit"
	PhaseProve = "prove"
	// PhasePayTable takes the place of PhaseProve for a revision.
	PhasePayTable = "pay-table"
)

// MaxModuleBytes is the largest module file that a child process reads. Loading the
// module applies tighter limits, which depend on its execution profile.
const MaxModuleBytes = 16 << 20

// ChildJob is what a child reads from its standard input.
type ChildJob struct {
	Version   int    `json:"version"`
	Phase     string `json:"phase"`
	Module    string `json:"module"` // path
	Digest    string `json:"digest"`
	PAR       []byte `json:"par,omitempty"`
	Rounds    uint64 `json:"rounds,omitempty"`
	MaxRounds uint64 `json:"max_rounds,omitempty"`
	MarginRTP string `json:"margin_rtp,omitempty"`
	Seed      uint64 `json:"seed,omitempty"`
	FloorRTP  string `json:"floor_rtp,omitempty"`
	Workers   int    `json:"workers,omitempty"`
	// MemoryBytes is the soft memory limit for the child's garbage collector.
	MemoryBytes int64 `json:"memory_bytes,omitempty"`
	// Budget and Resume are those of [gate.Config]. A child writes estimates and checkpoints
	// only if it has a budget, because a node that sets none may not know those lines.
	Budget time.Duration `json:"budget_ns,omitempty"`
	Resume []byte        `json:"resume,omitempty"`
}

// ChildLine is one line of a child's standard output. It is a progress update, an estimate,
// a checkpoint or the final result, which sets one of Admission, Report, Refused and Failed.
type ChildLine struct {
	Version int    `json:"version"`
	Stage   string `json:"stage,omitempty"`
	Done    uint64 `json:"done,omitempty"`
	Total   uint64 `json:"total,omitempty"`

	Estimate   *gate.Estimate `json:"estimate,omitempty"`
	Checkpoint []byte         `json:"checkpoint,omitempty"`

	// Admission is the result of the admission phase.
	Admission *Admission `json:"admission,omitempty"`
	// Report is the result of the other phases.
	Report json.RawMessage `json:"report,omitempty"`
	// Refused describes an error caused by the module, and Failed an error caused by
	// the machine.
	Refused string `json:"refused,omitempty"`
	Failed  string `json:"failed,omitempty"`
}
