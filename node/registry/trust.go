package registry

import "encoding/json"

// Trust is the record of the cluster's keys and identities. The registry orders its
// versions, and reads only their events, which it copies to the audit log.
type Trust struct {
	// Seq is the record's version number. An edit sets it to the Seq of the edited
	// record plus one.
	Seq    uint64          `json:"seq"`
	Record json.RawMessage `json:"record"`
}

// Trust returns the latest record of the cluster's keys and identities, or nil if
// there is none. Callers must not modify it.
func (s *State) Trust() *Trust { return s.trust }

// setTrust replaces the trust record with a newer one. Seq may increase by more than
// one, because a registry that was recovered after losing its quorum may be several
// updates behind the node that submits the record.
func (e *editing) setTrust(op *Trust) *Refusal {
	if e.trust != nil && op.Seq <= e.trust.Seq {
		return refuse(CodeStale, "Read the record again.", "the trust record is at %d already", e.trust.Seq)
	}
	e.trust = op
	return nil
}
