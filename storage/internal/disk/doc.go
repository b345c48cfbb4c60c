// Package disk contains the stateless code that a node's stores share: errors, the
// file system interface, and hooks for fault injection and metrics. Package storage
// re-exports the names that other packages need.
package disk
