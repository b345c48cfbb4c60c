package shipper

import "time"

// This file has the periods that determine the number of requests. docs/reference/backup.md
// derives the price from them.

const (
	// grace is how long an upload may be late before the next voter takes over.
	grace = 2 * time.Second

	// A group's batched entries get an object of their own at every check, after
	// batchedEntries of them, and after the node has written batchedCount batches or
	// batchedBytes. The first limit keeps them in the Raft log until then. The others
	// bound what a restore holds in memory.
	batchedEntries = 4096
	batchedCount   = 100
	batchedBytes   = 32 << 20
	// batchesKept is how long a batch stays for the readers of an older head.
	batchesKept = 5 * time.Minute
)

// tick is the time between two looks at the local replicas, which cost no request.
func (c *Config) tick() time.Duration { return min(c.Interval/3, time.Second) }

// idleEvery is the time between two uploads, or two reads of all heads, without any work.
func (c *Config) idleEvery() time.Duration { return min(10*c.Interval, time.Minute) }

// requestEvery is how often an uploading node looks for `backup now`.
func (c *Config) requestEvery() time.Duration { return min(c.Interval, 3*time.Second) }

// keysEvery is how often an unchanged key bundle is looked for, and the drills are read.
func (c *Config) keysEvery() time.Duration { return min(20*c.Interval, time.Minute) }

// checkEvery is how often a group's other objects are looked for.
func (c *Config) checkEvery() time.Duration { return min(200*c.Interval, 10*time.Minute) }

// pruneEvery is how often old batches are looked for. The retention may be zero.
func (c *Config) pruneEvery() time.Duration { return min(c.checkEvery(), max(c.Retention, c.Interval)) }

// elapsed reports whether a period has passed, to the nearest tick.
func (c *Config) elapsed(since time.Time, period time.Duration) bool {
	return time.Since(since) >= period-c.tick()/2
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
