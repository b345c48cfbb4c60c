package gamelogic

import "golang.org/x/sys/cpu"

// fourBlocks computes the four ChaCha20 blocks numbered block through block+3.
// block+3 must not overflow. It requires AVX2.
//
//go:noescape
func fourBlocks(words *[64]uint32, key *[8]uint32, block uint32)

func blocks(words *[64]uint32, key *[8]uint32, block uint32) {
	if cpu.X86.HasAVX2 {
		fourBlocks(words, key, block)
		return
	}
	blocksGeneric(words, key, block)
}
