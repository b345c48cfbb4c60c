package repair

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/replica"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
)

// KeepCopy lets a stopped node's copy of a shard take part again although it was found to
// differ, and gives that difference (PROTOCOL 31). A copy that a majority has outvoted is
// refused unless outvoted is set.
func KeepCopy(cfg config.Config, shard uint32, outvoted bool) (consensus.Difference, error) {
	store, err := openExisting(cfg)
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
		return consensus.Difference{}, fmt.Errorf("this node's copy of shard %d is not stopped for a difference: `edgereel cluster status` names those that are", shard)
	}
	d := *st.Differs
	if d.Decided() && !outvoted {
		return d, fmt.Errorf("%w: start the node, and it takes a fresh copy. Add --outvoted only where every other copy is lost", d)
	}
	st.Differs, st.AtMS = nil, 0
	return d, st.Save(store, shard)
}
