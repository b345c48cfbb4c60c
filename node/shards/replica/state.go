package replica

import (
	"encoding/json"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
)

// RegistryGroup is the ID of the registry's Raft group. It is above all shard IDs.
const RegistryGroup = 0xFFFF_FF00

// State is the stored metadata of this node's replica of a group.
//
// A replica that has diverged from the majority is never opened again. Its files are
// kept, and the next start creates a new replica with the next copy number. If the
// voters have not yet decided who diverged, the replica is opened in the stopped
// state.
type State struct {
	Version int `json:"v"`
	// Copy counts how often this node's replica has been replaced or discarded.
	Copy uint32 `json:"copy"`
	// Renews is set until the previous replica has been removed from the group. Joins
	// is set until this replica is a voter.
	Renews bool `json:"renews,omitempty"`
	Joins  bool `json:"joins,omitempty"`
	// Member is set once the leader has confirmed that this node is a member of the
	// group. While Renews is set, the confirmed member is the node's previous replica.
	// Afterwards it is this replica.
	Member bool `json:"member,omitempty"`
	// Deletes is set until the files of the previous replica, which was discarded, are deleted.
	Deletes bool `json:"deletes,omitempty"`
	// Differs is a confirmed or suspected divergence. AtMS is when it was last stored.
	Differs *consensus.Difference `json:"differs,omitempty"`
	AtMS    int64                 `json:"at_ms,omitempty"`
}

const (
	stateVersion = 1
	// A shard's store ID has the shard ID in the low copyBits bits and the copy number
	// above them. The registry's store ID has the copy number in the low eight bits.
	copyBits = 24
	// MaxCopy is the highest copy number.
	MaxCopy = 0xFE
)

func stateKey(shard uint32) string { return fmt.Sprintf("replica/%08x", shard) }

// ReadState returns the stored state of a group's replica, or the initial state if there is none.
func ReadState(store *storage.Store, shard uint32) (st State, err error) {
	b, ok := store.Mark(stateKey(shard))
	if !ok {
		return State{Version: stateVersion}, nil
	}
	if err := json.Unmarshal(b, &st); err != nil {
		return st, fmt.Errorf("read the replica state of shard %d: %w", shard, err)
	}
	if st.Version != stateVersion {
		return st, fmt.Errorf("read the replica state of shard %d: version %d needs a newer build", shard, st.Version)
	}
	return st, nil
}

// Save durably stores the state. For an open replica, use [Manager.Update].
func (st State) Save(store *storage.Store, shard uint32) error {
	b, err := json.Marshal(st)
	if err == nil {
		err = store.SetMark(stateKey(shard), b)
	}
	if err != nil {
		return fmt.Errorf("store the replica state of shard %d: %w", shard, err)
	}
	return nil
}

// next returns the state of the replica that replaces this one.
func (st State) next() State {
	return Rejoining(st.Copy + 1)
}

// Outvoted reports whether the replica has diverged from a majority of the voters.
func (st State) Outvoted() bool { return st.Differs != nil && st.Differs.Decided() }

// StoreID returns the ID under which the replica's log, snapshots and journal are
// stored.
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
