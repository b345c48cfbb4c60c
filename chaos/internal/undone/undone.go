// Package undone sets aside what the restore of an area may lose (PROTOCOL 62), which is the last
// few seconds of that area's shards. The usual checks judge everything else.
package undone

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// survivorLag is how far a healthy voter, or an upload, may be behind.
const survivorLag = 3 * time.Second

// Loss describes a restored area.
type Loss struct {
	// The operations between FromNS and UntilNS, when the voters were dead, were at risk.
	FromNS  int64 `json:"from_ns"`
	UntilNS int64 `json:"until_ns"`
	// Epoch is the new epoch, and LastSeqs has the last restored sequence of each shard.
	Epoch    uint32            `json:"epoch"`
	LastSeqs map[uint32]uint64 `json:"last_seqs"`
}

// NewLoss describes the restore of voters that died at the given time. The interval is that of
// the backup, or 0 if a disk survived.
func NewLoss(died time.Time, interval time.Duration, result *restore.Result) Loss {
	l := Loss{FromNS: died.Add(-interval - survivorLag).UnixNano(), UntilNS: died.UnixNano(), Epoch: result.Epoch, LastSeqs: map[uint32]uint64{}}
	for _, s := range result.Shards {
		l.LastSeqs[s.Shard] = s.ShardSeq
	}
	return l
}

// Has reports whether a shard was restored.
func (l Loss) Has(shard uint32) bool {
	_, has := l.LastSeqs[shard]
	return has
}

// History returns the records without those that were at risk and saw a position after the restored
// one, and without the refusals that those may have caused. It also returns the lost writes.
// A lost game step stays with an unknown outcome, because its jackpot claim may have been restored.
func History(losses []Loss, records []history.Record) (kept, writes []history.Record) {
	for _, l := range losses {
		wallets := map[string]bool{}
		atRisk := func(r history.Record) bool { return r.ReturnNS >= l.FromNS && r.CallNS <= l.UntilNS }
		records = slices.DeleteFunc(slices.Clone(records), func(r history.Record) bool {
			lost := atRisk(r) && r.Effect == history.Applied && l.Has(r.Shard) && r.Epoch < l.Epoch && r.ShardSeq > l.LastSeqs[r.Shard]
			if lost && r.Mutating() {
				wallets[r.Wallet] = true
				writes = append(writes, r)
			}
			return lost
		})
		records = slices.DeleteFunc(records, func(r history.Record) bool { return atRisk(r) && r.Effect == history.NotApplied && wallets[r.Wallet] })
	}
	for _, r := range writes {
		if r.Kind == history.KindPlay {
			records = append(records, history.Record{
				Kind: r.Kind, Effect: history.Unknown, CallNS: r.CallNS, ReturnNS: r.ReturnNS, Wallet: r.Wallet, Key: r.Key,
				StakeMinor: r.StakeMinor, Mode: r.Mode, Session: r.Session, Step: r.Step,
			})
		}
	}
	return records, writes
}

// SetAside removes the rounds that a casino booked while they were at risk from the ledger, and returns
// the casino's other entries. Staff reconcile those rounds. The map gives each player's shard.
func SetAside(losses []Loss, ledger *testcasino.Ledger, entries []sandbox.Entry, shards map[string]uint32) []sandbox.Entry {
	atRisk := map[string]bool{}
	for _, e := range entries {
		for _, l := range losses {
			if at := e.Time.UnixNano(); l.Has(shards[e.Player]) && at >= l.FromNS && at <= l.UntilNS+int64(sandbox.MaxDelay) {
				atRisk[e.RoundID] = true
				delete(ledger.Rounds, e.RoundID)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e sandbox.Entry) bool { return atRisk[e.RoundID] })
}

// Shards returns the shard of each wallet that a response has named.
func Shards(records []history.Record) map[string]uint32 {
	shards := map[string]uint32{}
	for i := range records {
		shards[records[i].Wallet] = max(shards[records[i].Wallet], records[i].Shard)
	}
	return shards
}
