// Package scenario parses and validates scenario files. A scenario states which faults
// to inject into which nodes, for how long, under what load, and which conditions must
// hold.
//
// A scenario that this package returns can run as written. All keys are known, each
// fault has exactly its parameters, each selector can match a node, no duration is
// negative, every fault ends within the scenario, and overlapping faults stay within
// the blast radius. All problems are reported together, with line numbers.
//
// The package never contacts a cluster. The runner resolves roles such as "leader"
// when a fault is due.
//
// # File format
//
// Scenario files are YAML. FORMAT.md lists the keys of version 1.
package scenario
