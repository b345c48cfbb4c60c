// Package datadir names the parts of a node's data directory that the storage package
// does not manage. It also verifies that the directory is always used with the same
// shards and player directory key.
package datadir
