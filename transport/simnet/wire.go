package simnet

import (
	"time"
)

// wire is the state of one direction between two hosts.
type wire struct {
	sentBytes uint64
	queue     Queue
	// dropping says whether packets are lost until burstEnd.
	dropping bool
	burstEnd time.Time
}

// wire returns the state of a direction. The caller must hold the mutex.
func (n *Network) wire(from, to string) *wire {
	w := n.wires[[2]string{from, to}]
	if w == nil {
		w = &wire{}
		n.wires[[2]string{from, to}] = w
	}
	return w
}

// SentBytes counts the bytes that one host has sent to another, including headers and lost packets.
func (n *Network) SentBytes(from, to string) uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.wire(from, to).sentBytes
}

// carry decides whether and when a packet arrives. lost and jitter are random numbers in [0, 1).
func (w *wire) carry(path Path, now time.Time, size int, lost, jitter float64) (due time.Time, arrives bool) {
	w.sentBytes += uint64(size + HeaderBytes)
	if path.LossBurst == 0 || !now.Before(w.burstEnd) {
		w.dropping, w.burstEnd = lost < path.Loss, now.Add(path.LossBurst)
	}
	if w.dropping || path.Cut {
		return due, false
	}
	delay := path.Delay + time.Duration(jitter*float64(path.Jitter))
	if path.BandwidthMbit == 0 {
		return now.Add(delay), true
	}
	if w.queue.Full(now) {
		return due, false
	}
	return w.queue.Add(now, size, path.BandwidthMbit, delay), true
}
