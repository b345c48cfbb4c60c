package dirty

import "golang.org/x/sys/cpu"

// restoreCardsAVX2 is like restoreCardsGeneric. The data and the snapshot must have the same
// whole number of pages, and there must be a card for every cardBytes of them.
//
//go:noescape
func restoreCardsAVX2(cards, data, snapshot []byte)

func restoreCards(cards, data, snapshot []byte) {
	if cpu.X86.HasAVX2 {
		restoreCardsAVX2(cards, data, snapshot)
		return
	}
	restoreCardsGeneric(cards, data, snapshot)
}
