// Package keystore holds a node's keys, certificates and cached trust record. Nodes use
// it, and so do the commands that work on a node's files. The service that changes the
// trust record is in node/trust.
//
// A running node only reads the files that node.yaml names, so they can be mounted
// read-only. Rotated keys and renewed certificates are stored in the trust subdirectory
// of the data directory, which FORMAT.md describes.
//
// A [View] is immutable, and a [Store] is safe for concurrent use.
package keystore
