package replica

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
)

// Replica is a node's open replica of one shard.
type Replica struct {
	Shard uint32
	// AtStart is the state that the replica was opened with.
	AtStart State
	Journal *storage.Journal
	Group   *consensus.Group
}

// Close closes the Raft group and then the journal that it writes to.
func (r *Replica) Close() error {
	return errors.Join(r.Group.Close(), r.Journal.Close())
}

// Set holds a node's replicas by shard. It is filled during startup and read-only afterwards.
type Set map[uint32]*Replica

// Route splits a mesh call that starts with a four-byte shard ID. It returns the shard's
// replica and the rest of the body.
func (s Set) Route(body []byte) (r *Replica, request []byte, err error) {
	if len(body) < 4 {
		return nil, nil, errors.New("the request is truncated")
	}
	shard := binary.BigEndian.Uint32(body)
	if r = s[shard]; r == nil {
		return nil, nil, fmt.Errorf("no replica of shard %d", shard)
	}
	return r, body[4:], nil
}
