package strictraft

import (
	"bytes"
	"fmt"

	"github.com/hashicorp/raft"
)

// The keys under which the library stores its vote.
const (
	keyVoteTerm      = "LastVoteTerm"
	keyVoteCandidate = "LastVoteCand"
)

// Votes wraps a stable store so that a vote's candidate is persisted before its term.
//
// The library (v1.8.0, upstream 661) stores the term first. A crash between the two
// writes pairs the new term with the previous candidate. After a restart, a request
// from that candidate looks like a duplicate and is granted without a log check, which
// can elect a leader that lacks acknowledged entries. In the reverse order a crash
// leaves the old term, and the vote, which was never sent, can be cast again.
//
// Only Raft's main loop votes, so pending needs no lock.
type Votes struct {
	raft.StableStore
	// Transport is the replica's transport.
	Transport *Transport

	pending uint64
}

// SetUint64 stores a value, but defers a vote's term until Set receives the candidate.
func (v *Votes) SetUint64(key []byte, value uint64) error {
	if string(key) == keyVoteTerm {
		v.pending = value
		return nil
	}
	return v.StableStore.SetUint64(key, value) //nolint:wrapcheck // the store's own error
}

// Set stores a value. After a vote's candidate it also stores the deferred term.
//
// Set refuses the replica's vote for itself while it may not campaign. The transport
// cannot stop a sole voter, which elects itself without sending a request.
func (v *Votes) Set(key, value []byte) error {
	if t := v.Transport; string(key) == keyVoteCandidate && bytes.Equal(value, t.header.Addr) && !t.Guard.mayCampaign() {
		return errBeforeFloor
	}
	if err := v.StableStore.Set(key, value); err != nil || string(key) != keyVoteCandidate {
		return err //nolint:wrapcheck // the store's own error
	}
	if err := v.StableStore.SetUint64([]byte(keyVoteTerm), v.pending); err != nil {
		return fmt.Errorf("store the term of a vote: %w", err)
	}
	return nil
}
