package repair

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
)

// KeepCopy allows a diverged replica to run again with its existing data (PROTOCOL
// 31). The node must be stopped. KeepCopy clears the recorded divergence and returns
// it. It fails if a majority of the voters disagreed with the replica, unless the
// outvoted argument overrides that check.
func KeepCopy(cfg config.Config, shard uint32, outvoted bool) (consensus.Difference, error) {
	store, err := rebuild.OpenExisting(cfg)
	if err != nil {
		return consensus.Difference{}, err
	}
	d, err := keepCopy(store, shard, outvoted)
	return d, errors.Join(err, store.Close())
}

func keepCopy(store *storage.Store, shard uint32, outvoted bool) (consensus.Difference, error) {
	st, err := replica.ReadState(store, shard)
	if err != nil {
		return consensus.Difference{}, err
	}
	if st.Differs == nil {
		return consensus.Difference{}, fmt.Errorf("this node's replica of shard %d is not stopped by a divergence: `edgereel cluster status` lists the replicas that are", shard)
	}
	d := *st.Differs
	if d.Decided() && !outvoted {
		return d, fmt.Errorf("%w: start the node, and it replaces the replica. Add --outvoted only if all other replicas are lost", d)
	}
	st.Differs, st.AtMS = nil, 0
	return d, st.Save(store, shard)
}
