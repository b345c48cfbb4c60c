// Package e2e tests the built program. The tests run real processes on loopback, kill
// and suspend them, and check the result with `edgereel ledger verify`. The package
// has no code to import.
//
// The tests wait for conditions and use durations only as timeouts. Most tests need
// EDGEREEL_CI=1 or EDGEREEL_LONG=1; see CONTRIBUTING.md. Long tests write their
// measurements to the file that EDGEREEL_REPORT names.
package e2e
