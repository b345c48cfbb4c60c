// Package outside injects faults into nodes that the runner did not start: local
// processes or Kubernetes pods.
//
// Each fault is injected and healed by shell commands, which can be shown in a dry
// run. A separate guard process runs them. It heals the fault as soon as the caller
// exits or has been silent for the duration of [Lease].
//
// # Concurrency
//
// The package is safe for concurrent use. Hold starts a guard and a goroutine, which
// run until the returned heal function is called.
package outside

import (
	"context"
	"errors"
	"time"
)

// Lease is how long a fault lasts without a heartbeat from the caller.
const Lease = 10 * time.Second

// Faults that need no support from the node.
const (
	Kill      = "kill"
	Stop      = "stop"
	Pause     = "pause"
	BlackHole = "black_hole"
)

// ErrCannot means that the adapter does not support the fault.
var ErrCannot = errors.New("cannot be injected in this environment")

// Step holds the shell commands that inject and heal one fault on one node.
type Step struct {
	Make string `json:"make"`
	// Heal may be retried. It is empty if something else, such as Kubernetes, heals
	// the fault.
	Heal string `json:"heal,omitempty"`
	// Dir and Env are the shell's working directory and environment. If Env is nil,
	// the shell inherits the caller's.
	Dir string   `json:"dir,omitempty"`
	Env []string `json:"env,omitempty"`
}

// Adapter translates faults into commands for the platform that runs the nodes.
type Adapter interface {
	// Step returns the commands for a fault, based on the node's current state,
	// without running them. It returns ErrCannot if the fault is not supported.
	Step(ctx context.Context, node, fault string) (Step, error)
}
