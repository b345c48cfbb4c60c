// Package e2e runs the commands of the chaos guide against real processes. It contains
// only tests.
package e2e
