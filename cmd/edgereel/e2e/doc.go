// Package e2e tests the built program: real processes on loopback, killed and
// frozen as an operator's worst day would, and judged by the program's own
// `ledger verify`. It has no code to import.
//
// Everything waits for conditions; a time here is only the point at which a
// test gives up. Most tests need EDGEREEL_CI=1 or EDGEREEL_LONG=1; see
// CONTRIBUTING.md. Long tests write their measurements to the file that
// EDGEREEL_REPORT names.
package e2e
