package plain

// EncodeSnapshot returns the snapshot that the named group stores for a machine's state.
func EncodeSnapshot(name string, state []byte) []byte { return encodeImage(name, state) }

// DecodeSnapshot returns the machine's state from a snapshot of the named group.
func DecodeSnapshot(name string, snapshot []byte) (state []byte, err error) {
	return decodeImage(name, snapshot)
}
