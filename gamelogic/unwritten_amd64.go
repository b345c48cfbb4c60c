package gamelogic

import (
	"bytes"

	"golang.org/x/sys/cpu"
)

// allZeros reports whether a block contains only zeros. It requires AVX2.
//
//go:noescape
func allZeros(block *[restoreBlock]byte) bool

func unwritten(block *[restoreBlock]byte) bool {
	if cpu.X86.HasAVX2 {
		return allZeros(block)
	}
	return bytes.Equal(block[:], zeros)
}
