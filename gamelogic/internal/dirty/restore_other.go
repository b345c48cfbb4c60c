//go:build !amd64

package dirty

func restoreCards(cards, data, snapshot []byte) { restoreCardsGeneric(cards, data, snapshot) }
