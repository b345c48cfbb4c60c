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
	// meterLedgerVersion is the ledger version that was released together with the
	// newest fuel meter. A node that supports this ledger version also supports that
	// meter.
	meterLedgerVersion = 5
	meterCallTimeout   = time.Second
)

// AwaitMeter returns an error unless every shard's voters support the given version of
// the fuel meter, which limits how much a module computes per step. A leader without
// that meter version would reject every spin of a module that needs it. The oldest
// meter version needs no check, because all nodes support it.
func (d Distribution) AwaitMeter(ctx context.Context, version uint16) error {
	if version <= meter.Oldest {
		return nil
	}
	var ask []string
	for _, s := range d.Roster.Shards() {
		if r := d.Replicas.Get(s.ID); r != nil && !d.Roster.IsStopped(s.ID) {
			known := false
			r.Group.View(func(sh *wallet.Shard) { known = sh.Head().Version >= meterLedgerVersion })
			if known { // a shard activates a ledger version only once all its voters support it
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
	return api.Refuse("older_nodes", "the module needs version %d of the meter, but %s did not confirm support for it", version, strings.Join(old, ", "))
}

// nodesBelowVersion returns the nodes that report a lower ledger version or do not
// respond.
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
