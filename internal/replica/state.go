package replica

import (
	"encoding/json"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
)

// RegistryGroup is the Raft group of the registry, beyond the numbers of shards.
const RegistryGroup = 0xFFFF_FF00

// State is what this node remembers of its replica of a group. One that differs
// from the majority is never opened again: its files stay, and the next start takes a
// fresh copy from the others under another number. One whose difference is not decided
// opens stopped.
type State struct {
	Version int `json:"v"`
	// Copy numbers the copies this node had, from 0.
	Copy uint32 `json:"copy"`
	// Renews says that the others have yet to forget the copy before, Joins that they
	// have yet to let this one vote.
	Renews bool `json:"renews,omitempty"`
	Joins  bool `json:"joins,omitempty"`
	// Member says that the group is known to have had this node: as the old copy while
	// Renews is set, as the fresh one afterwards.
	Member bool `json:"member,omitempty"`
	// Differs is why this copy is out or in doubt, AtMS when that was last stored.
	Differs *consensus.Difference `json:"differs,omitempty"`
	AtMS    int64                 `json:"at_ms,omitempty"`
}

const (
	stateVersion = 1
	// copyBits are left of a group's number in the store by those of shards; the
	// registry's has all of them, and its copies are counted in the last eight.
	copyBits = 24
	MaxCopy  = 0xFE
)

func stateKey(shard uint32) string { return fmt.Sprintf("replica/%08x", shard) }

func ReadState(store *storage.Store, shard uint32) (st State, err error) {
	b, ok := store.Mark(stateKey(shard))
	if !ok {
		return State{Version: stateVersion}, nil
	}
	if err := json.Unmarshal(b, &st); err != nil {
		return st, fmt.Errorf("read how the replica of shard %d stands: %w", shard, err)
	}
	if st.Version != stateVersion {
		return st, fmt.Errorf("read how the replica of shard %d stands: version %d needs a newer build", shard, st.Version)
	}
	return st, nil
}

func (st State) Save(store *storage.Store, shard uint32) error {
	b, err := json.Marshal(st)
	if err == nil {
		err = store.SetMark(stateKey(shard), b)
	}
	if err != nil {
		return fmt.Errorf("remember how the replica of shard %d stands: %w", shard, err)
	}
	return nil
}

// next is the state of the fresh copy that follows this one.
func (st State) next() State {
	return Rejoining(st.Copy + 1)
}

// Outvoted says whether a majority was found to hold something else than this copy.
func (st State) Outvoted() bool { return st.Differs != nil && st.Differs.Decided() }

// StoreID is the number under which the store has a copy of a group.
func (st State) StoreID(group uint32) uint32 {
	if group == RegistryGroup {
		return group + st.Copy
	}
	return st.Copy<<copyBits | group
}

// GroupOf is the inverse of [State.StoreID]. It returns the group that a store ID belongs to.
func GroupOf(storeID uint32) uint32 {
	if storeID >= RegistryGroup {
		return RegistryGroup
	}
	return storeID & (1<<copyBits - 1)
}

// Rejoining returns the state of a new replica that has yet to take its predecessor's place
// in the group.
func Rejoining(number uint32) State {
	return State{Version: stateVersion, Copy: number, Renews: true, Joins: true}
}
