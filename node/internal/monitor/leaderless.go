package monitor

import (
	"log/slog"
	"slices"
	"time"
)

// leaderlessEvery is how often a node repeats that shards have no leader.
const leaderlessEvery = 10 * time.Second

// leaderlessLog tells the log which shards have no leader that this node knows: once when it
// begins, now and then while it lasts, and when it is over. Raft itself would say so
// several times a second. It belongs to one goroutine.
type leaderlessLog struct {
	log *slog.Logger
	// since is when each of them was first seen without one.
	since map[uint32]time.Time
	// logged is when the log was told last, zero while nothing is wrong.
	logged, began time.Time
}

// observe takes in what a look at all shards found. A shard that was without a leader for one
// look only had an election.
func (l *leaderlessLog) observe(now time.Time, without []uint32) {
	since := make(map[uint32]time.Time, len(without))
	var lasting []uint32
	began := now
	for _, shard := range without {
		since[shard] = now
		if first, again := l.since[shard]; again {
			since[shard], lasting = first, append(lasting, shard)
			if first.Before(began) {
				began = first
			}
		}
	}
	l.since = since
	switch {
	case len(lasting) > 0 && now.Sub(l.logged) >= leaderlessEvery:
		if l.logged.IsZero() {
			l.began = began
		}
		l.logged = now
		slices.Sort(lasting)
		l.log.Error("shards have no leader: what their wallets ask for waits until a majority of the voters is connected",
			"shards", lasting, "for_ms", now.Sub(l.began).Milliseconds())
	case len(without) == 0 && !l.logged.IsZero():
		l.log.Info("every shard has a leader again", "after_ms", now.Sub(l.began).Milliseconds())
		l.logged = time.Time{}
	}
}
