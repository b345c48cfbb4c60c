package restore

import (
	"crypto/rand"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// This file gives a restore the registry, which it may not import.
// It is not meant for other programs.

// Prepare makes cfg restore the newest state of a backup.
func Prepare(cfg *Config) {
	cfg.AtMS, cfg.Now, cfg.Rand = backup.Latest, time.Now, rand.Reader
	cfg.NewRegistry = func() Registry { return restoredRegistry{registry.NewMachine()} }
}

// restoredRegistry implements Registry.
type restoredRegistry struct{ *registry.Machine }

func (r restoredRegistry) Seq() uint64 { return r.State().Seq() }

func (r restoredRegistry) TrustRecord() []byte {
	if trust := r.State().Trust(); trust != nil {
		return trust.Record
	}
	return nil
}

func (r restoredRegistry) Modules() (digests [][32]byte) {
	for _, digest := range r.State().Hold().Modules {
		digests = append(digests, digest)
	}
	return digests
}

func (r restoredRegistry) Placement() *placement.Placement { return r.State().Placement() }

func (r restoredRegistry) Place(next *placement.Placement) error {
	op := &registry.Op{Place: &registry.Place{Next: *next}}
	if next.Areas != nil {
		const firstRulesWithAreas = 7
		op.Version = firstRulesWithAreas
	}
	return r.apply(op)
}

func (r restoredRegistry) SetTrust(seq uint64, record []byte) error {
	return r.apply(&registry.Op{Trust: &registry.Trust{Seq: seq, Record: record}})
}

func (r restoredRegistry) apply(op *registry.Op) error {
	const firstRulesWithPlacement = 3
	op.Version, op.ID, op.Person = max(op.Version, firstRulesWithPlacement), rand.Text(), "restore"
	state, result := r.State().Apply(op)
	if result.Refusal != nil {
		return result.Refusal
	}
	snapshot, err := state.Snapshot()
	if err != nil {
		return err
	}
	return r.Restore(snapshot)
}
