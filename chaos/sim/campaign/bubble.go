package campaign

import (
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// This file runs simulations in virtual time from an ordinary program.
//
// A testing/synctest bubble can only be created inside a test. This package therefore
// starts the test runner itself. The runner takes over the command line and exits the
// process, so use a dedicated process.

// Each runs the simulations in sequence, each in its own synctest bubble. It exits the
// process with the first non-zero code that a simulation returns, or with 0. settle is
// how long, in virtual time, Each waits after a simulation for the remaining
// goroutines to exit. A deadlock or panic exits the process with a non-zero code and
// prints the stacks to standard error.
//
// The process's arguments are hidden from package testing.
func Each(settle time.Duration, simulations ...func(t *testing.T) int) {
	os.Args = []string{os.Args[0], "-test.timeout=0"}
	everything := func(string, string) (bool, error) { return true, nil }
	testing.Main(everything, []testing.InternalTest{{Name: "simulation", F: func(t *testing.T) {
		for _, simulate := range simulations {
			code := 1
			synctest.Test(t, func(t *testing.T) {
				defer func() { <-time.After(settle) }() // let goroutines exit while virtual time still advances
				code = simulate(t)
			})
			if code != 0 {
				os.Exit(code)
			}
		}
		os.Exit(0) // exit before the test runner prints PASS
	}}}, nil, nil)
}
