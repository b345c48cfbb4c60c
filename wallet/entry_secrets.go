package wallet

// EntrySecrets returns the start and end of each part of an encoded entry that a player must not
// learn yet: the state of an open round, which can hold hidden prizes, and the digests that would
// identify it. The parts are in order, and come after the entry's salt.
func EntrySecrets(entry []byte) (secrets [][2]int) {
	const hashBytes = len(Hash{})
	r := &reader{b: entry}
	_, _, _, _, _ = r.byte(), r.limited(), r.int(), r.int(), r.hash()
	for range r.count() {
		op := &reader{b: r.limited()}
		if Kind(op.byte()) != KindPlay {
			continue
		}
		offset := func() int { return len(entry) - len(r.b) - len(op.b) }
		var p Play
		p.Meta.decode(op)
		p.PlayRequest.decode(op)
		p.Basis.decode(op)
		stateHash := offset() - 2*hashBytes
		_, _, _ = op.int(), op.bool(), op.uint32()
		state, _ := op.limited(), op.hash()
		if op.err == nil && len(state) > 0 {
			secrets = append(secrets, [2]int{stateHash, stateHash + hashBytes}, [2]int{offset() - hashBytes - len(state), offset()})
		}
	}
	return secrets
}
