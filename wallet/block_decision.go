package wallet

import "slices"

// versionBlockDecisions is the first version in which the journal shows which Block in the player
// directory has changed a player's blocks.
const versionBlockDecisions = 13

// directoryBlockResult gives the operator's jurisdiction to the one operation that decides a change.
// Copies, and requests that change nothing, get an empty result. A new field would do as well, but
// released verifiers could not read it (PROTOCOL 3).
func (s *Shard) directoryBlockResult(o *Block, before, after *block) *Result {
	if s.version < versionBlockDecisions || o.Change == nil || o.Copy != nil {
		return &Result{}
	}
	profile := s.operators[o.TokenOperator()]
	if profile == nil || slices.Equal(before.all(o.Change.Legacy), after.records) {
		return &Result{}
	}
	return &Result{Jurisdiction: profile.Jurisdiction}
}

// ChangesPlayerBlocks reports whether r is the result of the Block in the player directory that
// placed or lifted a block. It is false before version 13.
func (r *Result) ChangesPlayerBlocks() bool {
	return r.Kind == KindBlock && r.Wallet.IsZero() && r.Jurisdiction != ""
}
