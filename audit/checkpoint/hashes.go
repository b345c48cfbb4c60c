package checkpoint

import "golang.org/x/mod/sumdb/tlog"

// Bytes converts an inclusion or consistency proof to its form in files and messages.
func Bytes(proof []tlog.Hash) [][]byte {
	list := make([][]byte, len(proof))
	for i := range proof {
		list[i] = proof[i][:]
	}
	return list
}

// Hashes reverses Bytes. It returns false if an element has the wrong length.
func Hashes(list [][]byte) (proof []tlog.Hash, ok bool) {
	for _, b := range list {
		if len(b) != tlog.HashSize {
			return nil, false
		}
		proof = append(proof, tlog.Hash(b))
	}
	return proof, true
}
