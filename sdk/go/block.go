package edgereel

import "unsafe"

// Bytes returns the memory that the module shares with the host. The input starts at
// offset 0 and the output at offset 16,384.
func (b *Block) Bytes() []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(&b.words)), ioSize)
}
