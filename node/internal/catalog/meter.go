package catalog

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// meterLedger is the version of the ledger that came with the newest meter: a voter
	// whose build knows the one knows the other.
	meterLedgerVersion = 5
	meterCallTimeout   = time.Second
)

// AwaitMeter refuses a module that not every voter of a shard can charge: players whose
// shard such a voter leads would be refused. All builds know the oldest meter.
func (d Distribution) AwaitMeter(ctx context.Context, version uint16) error {
	if version <= meter.Oldest {
		return nil
	}
	var ask []string
	for _, s := range d.Config.Shards {
		if r := d.Replicas[s.ID]; r != nil && !d.Roster.IsStopped(s.ID) {
			known := false
			r.Group.View(func(sh *wallet.Shard) { known = sh.Head().Version >= meterLedgerVersion })
			if known { // the shard goes there once all its voters do, and never back
				continue
			}
		}
		ask = append(ask, d.Roster.VotersOf(s.ID, s.Voters)...)
	}
	ask = slices.DeleteFunc(ask, func(voter string) bool { return voter == d.Config.Node })
	old := nodesBelowVersion(ctx, meterLedgerVersion, ask, d.Peers.LedgerVersion)
	if len(old) == 0 {
		return nil
	}
	return api.Refuse("older_nodes", "the module needs version %d of the meter, and no word came from %s that it is known there", version, strings.Join(old, ", "))
}

// nodesBelowVersion lists the nodes that do not say that their build knows a version of the ledger.
func nodesBelowVersion(ctx context.Context, version uint8, nodes []string, ask func(context.Context, string) (uint8, error)) []string {
	ctx, cancel := context.WithTimeout(ctx, meterCallTimeout)
	defer cancel()
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	knows := make([]bool, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			newest, err := ask(ctx, node)
			knows[i] = err == nil && newest >= version
		})
	}
	asking.Wait()
	var old []string
	for i, node := range nodes {
		if !knows[i] {
			old = append(old, node)
		}
	}
	return old
}
