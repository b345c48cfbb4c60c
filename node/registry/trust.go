package registry

import "encoding/json"

// Trust is the record of the cluster's keys and identities. The registry orders its
// versions and does not read them.
type Trust struct {
	// Seq is one more than that of the record which this one was made from.
	Seq    uint64          `json:"seq"`
	Record json.RawMessage `json:"record"`
}

// Trust is the newest record, nil before the first. It must not be changed.
func (s *State) Trust() *Trust { return s.trust }

// KeepsTrust says whether the registry's rules know [Trust].
func (s *State) KeepsTrust() bool { return s.rules >= 2 }

// setTrust accepts a gap: after a lost majority a node can know a later record than the
// recovered registry.
func (e *editing) setTrust(op *Trust) *Refusal {
	if e.trust != nil && op.Seq <= e.trust.Seq {
		return refuse(CodeStale, "Read the record again.", "the trust record is at %d already", e.trust.Seq)
	}
	e.trust = op
	return nil
}
