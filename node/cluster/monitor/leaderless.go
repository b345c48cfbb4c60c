package monitor

import (
	"log/slog"
	"slices"
	"time"
)

// leaderlessEvery is how often the message about leaderless shards is repeated.
const leaderlessEvery = 10 * time.Second

// leaderlessLog logs the shards that have no known leader. It writes one line when an
// outage starts, one every leaderlessEvery, and one when it ends. Raft's own messages
// would repeat several times a second. It is not safe for concurrent use.
type leaderlessLog struct {
	log *slog.Logger
	// since records when each shard was first seen without a leader.
	since map[uint32]time.Time
	// logged is the time of the last message, or zero if there is no outage. began is
	// the start of the outage.
	logged, began time.Time
}

// observe records which shards have no leader now. A shard is logged only if it also
// had no leader at the previous check, so that ordinary elections are ignored.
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
		l.log.Error("shards have no leader: requests for their wallets wait until a quorum of voters is connected",
			"shards", lasting, "for_ms", now.Sub(l.began).Milliseconds())
	case len(without) == 0 && !l.logged.IsZero():
		l.log.Info("every shard has a leader again", "after_ms", now.Sub(l.began).Milliseconds())
		l.logged = time.Time{}
	}
}
