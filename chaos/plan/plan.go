// Package plan is how simulations say what goes wrong, and when: a fault, and a
// file of faults that a run can be repeated with. What a kind of fault does is
// for the simulation that makes it.
package plan

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/internal/faultcatalog"
)

// Kind is a sort of fault.
type Kind string

// Fault is one thing that goes wrong.
type Fault struct {
	Kind Kind
	// Shard chooses the node: its leader at that moment, or with Follower
	// another one.
	Shard    uint32
	Follower bool
	// Pause lies between the recovery from the fault before and this one; Hold
	// is how long it lasts.
	Pause, Hold time.Duration
	// Rush lets the next fault come without waiting for the recovery from this
	// one.
	Rush bool
	// KeepUnsynced is how many bytes a kill leaves of what no journal had synced. Where
	// the disk decides about that, it chooses between forms of the fault.
	KeepUnsynced int64
	// Persisted chooses between two forms of a fault. A write that failed is on
	// disk all the same; a clock goes back, not ahead; a folder is empty, not
	// old; a disk was slow before its node was killed.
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

// Resolve checks that a cluster of the given stack ("whole" or "shards") and number
// of shards can inject f. It returns f with Kind set to the simulation's constant.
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

// line is a fault in a file.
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

// MarshalJSON writes times as people do.
func (f Fault) MarshalJSON() ([]byte, error) {
	return json.Marshal(line{f.Kind, f.Shard, f.Follower, f.Pause.String(), f.Hold.String(), f.Rush, f.KeepUnsynced, f.Persisted})
}

// UnmarshalJSON is the reverse; it refuses what no simulation can hold.
func (f *Fault) UnmarshalJSON(b []byte) error {
	var l line
	if err := strict(b, &l); err != nil {
		return err
	}
	pause, err := time.ParseDuration(l.Pause)
	if err != nil {
		return fmt.Errorf("pause of a fault: %w", err)
	}
	hold, err := time.ParseDuration(l.Hold)
	if err != nil {
		return fmt.Errorf("hold of a fault: %w", err)
	}
	if pause < 0 || hold < 0 || l.Shard == 0 || l.Kind == "" || l.KeepUnsynced < 0 {
		return fmt.Errorf("fault %s: it needs a kind, a shard from 1 on, and times that are not negative", b)
	}
	*f = Fault{l.Kind, l.Shard, l.Follower, pause, hold, l.Rush, l.KeepUnsynced, l.Persisted}
	return nil
}
