package lineage

// WithEpoch returns the tree with a record that an epoch is taken. That record has the form of an
// area's, without a cluster or shards, because v0.8.0 rejects a peer's tree with an unknown field.
func (t Tree) WithEpoch(epoch uint32) Tree {
	return t.With(t.DeclareArea(AreaTakeover{Epoch: epoch}, 0))
}

// NextEpoch returns the epoch in which a restore or a recovery starts (PROTOCOL 22). It is above
// all recorded ones, and above shown, which is the highest that the ledger states show.
func (t Tree) NextEpoch(shown uint32) uint32 {
	for _, a := range t.areas {
		shown = max(shown, a.Epoch)
	}
	return shown + 1
}
