// Package processes runs a cluster of real node processes on one machine for fault
// injection. The nodes use the ordinary binary, configuration files and sockets, and
// communicate through the proxy in package links.
//
// Close leaves no process behind. On Linux, the kernel also kills the nodes if this
// process dies. The package needs no root privileges and signals only the processes
// that it started.
//
// # Concurrency
//
// A Cluster is safe for concurrent use. One goroutine per process waits for it to
// exit.
package processes
