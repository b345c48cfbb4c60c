package simnet

import "time"

// This file models the queue of a network link for simulated networks and test proxies.

// HeaderBytes is what IPv4 and UDP add to a packet.
const HeaderBytes = 28

const longestWait = 100 * time.Millisecond

// Queue is one direction of a link. The zero value is an idle link. It is not safe for concurrent use.
type Queue struct {
	// free is when the queue is empty, and last is when its newest packet arrives.
	free, last time.Time
}

// Full reports whether a packet would wait for more than 100 ms, so that a router would drop it.
func (q *Queue) Full(now time.Time) bool { return q.free.Sub(now) > longestWait }

// Add queues a packet and returns when it arrives. It never overtakes an earlier packet, even
// if its delay is shorter. A bandwidth of 0 is unlimited.
func (q *Queue) Add(now time.Time, payloadBytes int, bandwidthMbit float64, delay time.Duration) time.Time {
	if now.After(q.free) {
		q.free = now
	}
	if bandwidthMbit > 0 {
		q.free = q.free.Add(time.Duration(float64(payloadBytes+HeaderBytes) * 8000 / bandwidthMbit))
	}
	if due := q.free.Add(delay); due.After(q.last) {
		q.last = due
	}
	return q.last
}
