package healthpoll

import (
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/health"
)

// trendWindow is the time over which a voter's gain is measured.
const trendWindow = 30 * time.Second

type replicaID struct {
	group uint32
	node  string
}

// lag is how far a replica was behind at one poll. See edgereelv1.CatchUp for the fields.
type lag struct {
	at                                    time.Time
	behindEntries, receivedEntries        uint64
	snapshotBytes, snapshotRemainingBytes uint64
}

// lagHistory covers either one snapshot or a time without any, oldest first. It is immutable.
type lagHistory []lag

// trackLags returns the histories of the replicas that lag in the poll p.
func (s *Service) trackLags(before, p *poll) map[replicaID]lagHistory {
	lags := map[replicaID]lagHistory{}
	for name, other := range p.peers {
		for group, replica := range other.Replicas {
			own, isHeld := p.own[len(p.own)-1][group]
			if !isHeld || !replica.Lags(p.own[0][group].commitIndex) {
				continue
			}
			id := replicaID{group, name}
			if !other.responded { // a bad link loses some polls
				lags[id] = before.lags[id]
				continue
			}
			now := lag{
				at:              p.began,
				behindEntries:   max(own.commitIndex, replica.LastIndex, replica.AppliedIndex) - replica.AppliedIndex,
				receivedEntries: max(replica.LastIndex, replica.AppliedIndex) - replica.AppliedIndex,
			}
			now.snapshotBytes, now.snapshotRemainingBytes = s.Snapshot(group, name)
			lags[id] = before.lags[id].with(now)
		}
	}
	return lags
}

func (h lagHistory) with(now lag) lagHistory {
	return append(slices.DeleteFunc(slices.Clone(h), func(old lag) bool {
		return now.at.Sub(old.at) > trendWindow || old.snapshotBytes != now.snapshotBytes
	}), now)
}

// catchUp returns nil for an empty history.
func (h lagHistory) catchUp() *edgereelv1.CatchUp {
	if len(h) == 0 {
		return nil
	}
	first, last := h[0], h[len(h)-1]
	gained := int64(first.behindEntries) - int64(last.behindEntries)
	if last.snapshotBytes > 0 {
		gained = int64(first.snapshotRemainingBytes) - int64(last.snapshotRemainingBytes)
	}
	return &edgereelv1.CatchUp{
		BehindEntries: last.behindEntries, ReceivedEntries: last.receivedEntries,
		SnapshotBytes: last.snapshotBytes, SnapshotRemainingBytes: last.snapshotRemainingBytes,
		Gained: gained, ObservedMs: last.at.Sub(first.at).Milliseconds(),
	}
}

// lagExplainsProblem is false if the voter has a fault that catching up would not cure.
func (p peer) lagExplainsProblem(group uint32) bool {
	r := p.Replicas[group]
	return p.responded && p.clockOffset <= consensus.MaxClockDrift && r.Leader != "" &&
		(r.Trouble == "" || r.Trouble == notInitialized || strings.HasPrefix(r.Trouble, health.Stalled))
}
