package replica

import (
	"errors"
	"fmt"
	"os"

	"github.com/edgereel/edgereel/node/shards/keyfiles"
)

// Exists reports whether the data directory may have a current replica of a shard.
func (m *Manager) Exists(shard uint32) bool {
	st, err := ReadState(m.Store, shard)
	if err == nil {
		_, err = os.Stat(m.Store.JournalDir(st.StoreID(shard)))
	}
	return !errors.Is(err, os.ErrNotExist)
}

// Discard gives up this node's closed replica of a shard. If the shard returns, the node
// opens an empty replica under the next copy number. The files of a diverged replica are kept.
//
// After closing the replica, the caller must have confirmed with the shard's leader that
// the node is not a member. Otherwise the group may rely on the replica's votes and
// acknowledgements (PROTOCOL 22).
func (m *Manager) Discard(shard uint32) error {
	st, err := ReadState(m.Store, shard)
	if err != nil {
		return err
	}
	if st.Copy == MaxCopy {
		return fmt.Errorf("shard %d has reached the limit of %d replicas in this data directory", shard, MaxCopy+1)
	}
	next := State{Version: stateVersion, Copy: st.Copy + 1, Deletes: st.Differs == nil}
	if err := m.Update(shard, st.Copy, func(now *State) { *now = next }); err != nil {
		return err
	}
	return m.DeleteDiscarded(shard)
}

// DeleteDiscarded deletes the log, snapshots, journal and key files of a discarded replica, if that
// is still to be done. It does not touch the archive.
func (m *Manager) DeleteDiscarded(shard uint32) error {
	st, err := ReadState(m.Store, shard)
	if err != nil || !st.Deletes {
		return err
	}
	id := State{Copy: st.Copy - 1}.StoreID(shard)
	log := m.Store.Group(id)
	first, errFirst := log.FirstIndex()
	last, errLast := log.LastIndex()
	if err = errors.Join(errFirst, errLast); err == nil && last > 0 {
		err = errors.Join(log.DeleteRange(first, last), log.Await(log.Ticket()))
	}
	if !m.Exists(shard) { // otherwise the shard has returned, and its new replica uses the same key files
		err = errors.Join(err, os.RemoveAll(string(keyfiles.DirOf(m.DataDir, shard))))
	}
	if err = errors.Join(err, os.RemoveAll(m.Store.SnapshotDir(id)), os.RemoveAll(m.Store.JournalDir(id))); err != nil {
		return fmt.Errorf("delete the discarded replica of shard %d: %w", shard, err)
	}
	return m.Update(shard, st.Copy, func(now *State) { now.Deletes = false })
}
