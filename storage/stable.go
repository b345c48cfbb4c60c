package storage

import (
	"encoding/binary"
	"fmt"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// onlyRise lists the stable values that must never decrease. A replica that went back
// to an older term could vote twice in the same term.
var onlyRise = []string{"CurrentTerm", "LastVoteTerm"}

// Set stores a value in Raft's stable store and returns once it is durable. All writes
// to node.db go through one queue, so if the log is also in node.db, Set calls and log
// appends are committed in the order they were made.
func (g *Group) Set(key, value []byte) error {
	return g.set(string(key), slices.Clone(value), func([]byte) error { return nil })
}

// set calls check with the previous value and then stores the new one. An error from
// check is fatal for the store.
func (g *Group) set(name string, value []byte, check func(before []byte) error) error {
	if value == nil {
		value = []byte{}
	}
	err := g.store.submit(&request{
		records: 1,
		bytes:   len(name) + len(value),
		apply: func(tx *bbolt.Tx) error {
			if err := check(g.diskStable[name]); err != nil {
				return err
			}
			next, err := withEntries(g.diskStable, map[string][]byte{name: value})
			if err != nil {
				return err
			}
			gb, err := g.bucket(tx)
			if err != nil {
				return err
			}
			return g.putStable(gb, next)
		},
		publish: func() {
			g.mu.Lock()
			g.stable = g.diskStable
			g.mu.Unlock()
		},
	})
	if err != nil {
		return fmt.Errorf("set %q of group %d: %w", name, g.id, err)
	}
	return nil
}

// Get returns the value of key, or an empty slice when it has none. The caller
// must not change it.
func (g *Group) Get(key []byte) ([]byte, error) {
	if err := g.store.readable(); err != nil {
		return nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if v, ok := g.stable[string(key)]; ok {
		return v, nil
	}
	return []byte{}, nil
}

// SetUint64 stores an integer. Lowering a term is fatal for the store, so that the
// process exits before it can violate Raft's voting rules.
func (g *Group) SetUint64(key []byte, value uint64) error {
	name := string(key)
	return g.set(name, binary.BigEndian.AppendUint64(nil, value), func(before []byte) error {
		if len(before) != 8 || value >= binary.BigEndian.Uint64(before) || !slices.Contains(onlyRise, name) || mutantForgottenTerm {
			return nil
		}
		return fmt.Errorf("%w: %s of group %d is %d and would become %d", ErrTermBack, name, g.id, binary.BigEndian.Uint64(before), value)
	})
}

// GetUint64 returns the integer of key, or 0 when it has none.
func (g *Group) GetUint64(key []byte) (uint64, error) {
	v, err := g.Get(key)
	if err != nil || len(v) == 0 {
		return 0, err
	}
	if len(v) != 8 {
		return 0, fmt.Errorf("get %q of group %d: value of %d bytes is not an integer", key, g.id, len(v))
	}
	return binary.BigEndian.Uint64(v), nil
}

// putStable replaces the group's whole stable store with next. Only the writer
// goroutine calls it.
func (g *Group) putStable(gb *bbolt.Bucket, next map[string][]byte) error {
	g.diskStable = next
	return gb.Put([]byte(keyStable), disk.Seal(groupBucket(g.id)+"/"+keyStable, encodeTable(next)))
}
