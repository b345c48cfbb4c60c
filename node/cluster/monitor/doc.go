// Package monitor observes a running node and reports its condition through metrics,
// gossip, the log and the readiness probe. It also transfers leadership away from a
// node whose disk is nearly full.
package monitor
