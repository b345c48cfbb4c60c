// Package dirty tracks the writes to a WebAssembly module's memory, so that the cost
// of restoring the memory depends on what was written rather than on its size.
//
// # The card table
//
// Memory is divided into cards of 256 bytes. The card table has one byte per card.
// Instrument adds code after each write that sets the card's byte, Memory.Writable does
// the same for the host's writes, and Memory.Restore copies back the marked cards.
//
// Restore also copies a margin on both sides of a card. One mark therefore covers a
// store that straddles two cards, and later stores that are known to be near it. A mark
// directly follows its write and cannot trap, so the table is complete after a trap.
//
// # Why a module cannot reach the table
//
// The table is an added page before the module's own memory. Instrument adds one page
// to the static offset of every load and store. WebAssembly adds that offset to the
// address without wrapping, so no access can fall below it. Data segments and the
// operands of bulk instructions move likewise, and memory.size and memory.grow report
// one page less. An access traps exactly if it trapped before.
//
// Instrument runs on the output of package meter, so the added code uses no fuel and
// counts towards no limit. For that reason it is also the pass that replaces the
// instructions which the engine miscompiles (see Faults).
package dirty
