// Package trust decides who belongs to a running cluster and which keys it uses.
//
// One [Record] says so. It holds nothing secret, and the registry's log orders its
// versions. Every node keeps the newest one that it has seen. Voters fetch the secrets that
// it names from each other.
//
// The package promises that no key is used before every voter and every live node has
// stored it (PROTOCOL 27), that a join token admits one private key, and that every
// certificate, staff token and key made here stands in the record's log first. It does
// not protect against a voter that somebody else controls: a voter holds every key.
//
// # Files
//
// The files that node.yaml names are only read, so they may be mounted read-only. What
// comes later lies in the folder trust of the data folder; FORMAT.md lists it.
//
// # Concurrency
//
// A [View] is immutable. [Store] and [Service] are safe for concurrent use.
package trust
