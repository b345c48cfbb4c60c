package wallet

import (
	"encoding/binary"
	"encoding/hex"
)

// versionTracedBets is the first ledger version in which a bet's id leads to its records, and a
// wallet remembers its settled items.
const versionTracedBets = 12

// BetID names a bet, its round, and its win or cancellation to the casino. The leader draws it
// at random, because retries and restores reuse step and round numbers. See also [Shard.TraceBet].
type BetID [16]byte

// String returns 32 hexadecimal digits.
func (b BetID) String() string { return hex.EncodeToString(b[:]) }

// IsZero reports whether b names no bet.
func (b BetID) IsZero() bool { return b == BetID{} }

// TraceBet makes a random id lead to its [Intent] without an index. It overwrites the first eight
// bytes with the wallet's slot, the shard's sequence and number. The leader counts its bets in
// number, so that those which it places at the same sequence cannot get the same id.
func (s *Shard) TraceBet(random BetID, wallet ID, number uint16) BetID {
	if s.version >= versionTracedBets {
		binary.BigEndian.PutUint64(random[:], uint64(wallet.Slot())<<56|s.seq%(1<<40)<<16|uint64(number))
	}
	return random
}

// Slot returns the slot of the bet's wallet. It is meaningless unless the id is from [Shard.TraceBet].
func (b BetID) Slot() int { return int(b[0]) }

// AfterSeq returns a journal sequence shortly before the bet's Intent, on the same condition as Slot.
func (b BetID) AfterSeq() uint64 { return binary.BigEndian.Uint64(b[:]) << 8 >> 24 }
