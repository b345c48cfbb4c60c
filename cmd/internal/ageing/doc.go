// Package ageing holds only the test that no routine action costs more because a cluster is old.
//
// The test runs whole nodes in virtual time, and counts the work of its whole process, so the
// package must have no test that runs in parallel with it. It needs Linux for those counts.
package ageing
