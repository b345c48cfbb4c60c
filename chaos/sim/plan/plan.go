// Package plan describes which faults a simulation injects and when, and stores them
// in files so that a run can be repeated. Packages sim and shardsim implement the
// faults.
package plan

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/chaos/faults/faultcatalog"
	"github.com/edgereel/edgereel/internal/timetext"
)

// Kind is the name of a fault. `edgereel-chaos faults` lists the valid names.
type Kind string

// Fault is one fault to inject.
type Fault struct {
	Kind Kind
	// The target is the current leader of Shard or, if Follower is set, one of its
	// followers.
	Shard    uint32
	Follower bool
	// Pause is the delay between recovery from the previous fault and this one. Hold
	// is how long this fault lasts.
	Pause, Hold time.Duration
	// Rush starts the next fault without waiting for recovery from this one.
	Rush bool
	// KeepUnsynced is how many unsynced journal bytes survive when package sim kills a
	// node. Package shardsim lets its simulated disk decide what survives, and uses
	// this value only to vary the details of the fault.
	KeepUnsynced int64
	// Persisted selects the second variant of a fault. For example, a failed write
	// reaches the disk anyway, a clock jumps back instead of forward, a data directory
	// is empty instead of old, or a disk slows down before its node is killed.
	Persisted bool
}

func (f Fault) String() string {
	target := "leader"
	if f.Follower {
		target = "follower"
	}
	text := fmt.Sprintf("after %s %s the %s of shard %d for %s", f.Pause, f.Kind, target, f.Shard, f.Hold)
	if f.Rush {
		text += " without recovery"
	}
	return text
}

// Resolve checks that the named simulation ("whole" or "shards") supports f and that
// f's shard exists. A kind of fault may have several names, so Resolve returns a copy
// of f with Kind set to the name that this simulation uses.
func (f Fault) Resolve(stack string, shards int) (Fault, error) {
	kind, err := faultcatalog.PlanKind(string(f.Kind), stacks(stack)...)
	if err != nil {
		return f, err
	}
	if int64(f.Shard) > int64(shards) {
		return f, fmt.Errorf("%s targets a node of shard %d, which does not exist; valid shards: 1 to %d", f.Kind, f.Shard, shards)
	}
	f.Kind = Kind(kind)
	return f, nil
}

// Check returns an error for the first fault that [Fault.Resolve] rejects.
func Check(faults []Fault, stack string, shards int) error {
	for i, f := range faults {
		if _, err := f.Resolve(stack, shards); err != nil {
			return fmt.Errorf("fault %d: %w", i+1, err)
		}
	}
	return nil
}

// line is the JSON form of a Fault.
type line struct {
	Kind         Kind   `json:"kind"`
	Shard        uint32 `json:"shard"`
	Follower     bool   `json:"follower,omitempty"`
	Pause        string `json:"pause"`
	Hold         string `json:"hold"`
	Rush         bool   `json:"rush,omitempty"`
	KeepUnsynced int64  `json:"keep_unsynced,omitempty"`
	Persisted    bool   `json:"persisted,omitempty"`
}

// MarshalJSON encodes f with durations as strings, such as "1.5s".
func (f Fault) MarshalJSON() ([]byte, error) {
	return json.Marshal(line{f.Kind, f.Shard, f.Follower, f.Pause.String(), f.Hold.String(), f.Rush, f.KeepUnsynced, f.Persisted})
}

// UnmarshalJSON decodes a fault and rejects missing or negative values.
func (f *Fault) UnmarshalJSON(b []byte) error {
	var l line
	if err := strict(b, &l); err != nil {
		return err
	}
	pause, err := timetext.Duration(l.Pause)
	if err != nil {
		return fmt.Errorf("pause of a fault: %w", err)
	}
	hold, err := timetext.Duration(l.Hold)
	if err != nil {
		return fmt.Errorf("hold of a fault: %w", err)
	}
	if pause < 0 || hold < 0 || l.Shard == 0 || l.Kind == "" || l.KeepUnsynced < 0 {
		return fmt.Errorf("fault %s needs a kind and a shard of at least 1, and its values must not be negative", b)
	}
	*f = Fault{l.Kind, l.Shard, l.Follower, pause, hold, l.Rush, l.KeepUnsynced, l.Persisted}
	return nil
}
