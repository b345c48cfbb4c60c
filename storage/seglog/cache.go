package seglog

import (
	"sort"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// tailCache holds a contiguous run of the newest log entries, without copying them. It
// always keeps the entries that are not yet durable. It keeps older entries up to a
// byte limit, because replication reads them soon after they are stored.
type tailCache struct {
	limit  int
	bytes  int
	chunks []chunk // oldest first, none empty
}

// chunk holds the remaining entries of one StoreLogs call.
type chunk struct {
	logs   []raft.Log
	bytes  int
	ticket uint64
}

func (c *chunk) first() uint64 { return c.logs[0].Index }
func (c *chunk) last() uint64  { return c.logs[len(c.logs)-1].Index }

func (c *tailCache) get(i uint64, out *raft.Log) bool {
	n := len(c.chunks)
	if n == 0 || i < c.chunks[0].first() || i > c.chunks[n-1].last() {
		return false
	}
	k := sort.Search(n, func(k int) bool { return c.chunks[k].last() >= i })
	*out = c.chunks[k].logs[i-c.chunks[k].first()]
	return true
}

// store adds entries. It first drops cached entries that the new ones overwrite or
// would not be contiguous with.
func (c *tailCache) store(logs []raft.Log, bytes int, ticket uint64) {
	if n := len(c.chunks); n > 0 && c.chunks[n-1].last()+1 != logs[0].Index {
		c.trim(extent{c.chunks[0].first(), logs[0].Index - 1})
		if n := len(c.chunks); n > 0 && c.chunks[n-1].last()+1 != logs[0].Index {
			c.dropFirst(n)
		}
	}
	c.chunks = append(c.chunks, chunk{logs, bytes, ticket})
	c.bytes += bytes
}

// evict drops the oldest durable entries until the cache is within its limit.
func (c *tailCache) evict(flushed uint64) {
	n := 0
	for over := c.bytes - c.limit; over > 0 && n < len(c.chunks) && c.chunks[n].ticket <= flushed; n++ {
		over -= c.chunks[n].bytes
	}
	if n > 0 {
		c.dropFirst(n)
	}
}

// trim removes the entries outside e.
func (c *tailCache) trim(e extent) {
	if e.first == 0 || e.last < e.first {
		c.dropFirst(len(c.chunks))
		return
	}
	for n := len(c.chunks); n > 0 && c.chunks[n-1].last() > e.last; n = len(c.chunks) {
		if last := &c.chunks[n-1]; last.first() <= e.last {
			c.keep(last, last.logs[:e.last-last.first()+1])
			break
		}
		c.bytes -= c.chunks[n-1].bytes
		c.chunks[n-1] = chunk{}
		c.chunks = c.chunks[:n-1]
	}
	n := 0
	for n < len(c.chunks) && c.chunks[n].last() < e.first {
		n++
	}
	c.dropFirst(n)
	if len(c.chunks) > 0 && c.chunks[0].first() < e.first {
		c.keep(&c.chunks[0], c.chunks[0].logs[e.first-c.chunks[0].first():])
	}
}

// keep reduces chunk k to the entries in logs.
func (c *tailCache) keep(k *chunk, logs []raft.Log) {
	c.bytes -= k.bytes
	k.logs, k.bytes = logs, 0
	for i := range logs {
		k.bytes += disk.LogSize(&logs[i])
	}
	c.bytes += k.bytes
}

func (c *tailCache) dropFirst(n int) {
	for i := range n {
		c.bytes -= c.chunks[i].bytes
		c.chunks[i] = chunk{} // allow garbage collection
	}
	c.chunks = c.chunks[n:]
}
