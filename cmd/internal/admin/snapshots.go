package admin

// Snapshots has the fewest bytes that each observed snapshot transfer has had left.
type Snapshots map[transfer]uint64

type transfer struct {
	group     uint32
	node      string
	sizeBytes uint64
}

// Advance records a transfer's state, and reports whether it has got further than ever before. A
// transfer that keeps starting again therefore makes no progress.
func (s Snapshots) Advance(group uint32, node string, sizeBytes, remainingBytes uint64) bool {
	key := transfer{group, node, sizeBytes}
	least, seen := s[key]
	if !seen || remainingBytes < least {
		s[key] = remainingBytes
	}
	return remainingBytes < least
}
