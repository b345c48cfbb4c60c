package wallet

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
)

// Slots is the fixed number of slots wallets are spread over. A versioned map
// assigns slots to shards, so a later move never changes a wallet's identity.
const Slots = 256

// ID is the random identifier of a wallet. Its first byte is the wallet's slot. Log
// entries use it instead of the player's id.
type ID [16]byte

// Slot returns the wallet's slot, from 0 to Slots-1.
func (id ID) Slot() int { return int(id[0]) }

func (id ID) String() string { return string(hex.AppendEncode(make([]byte, 0, 2*len(id)), id[:])) }

// IsZero reports whether the id is unset.
func (id ID) IsZero() bool { return id == ID{} }

// ParseID parses a wallet id of 32 lower-case hexadecimal digits.
func ParseID(s string) (ID, error) {
	var id ID
	if len(s) != 2*len(id) || strings.ToLower(s) != s {
		return ID{}, fmt.Errorf("parse wallet %.40q: want %d lower-case hexadecimal digits", s, 2*len(id))
	}
	if _, err := hex.Decode(id[:], []byte(s)); err != nil {
		return ID{}, fmt.Errorf("parse wallet %.40q: %w", s, err)
	}
	return id, nil
}

// Ref identifies a session or a round by its wallet and its number within that wallet.
// Numbers start at 1. The text form is "<wallet>-<number>".
type Ref struct {
	Wallet ID
	Number uint64
}

func (r Ref) String() string {
	b := hex.AppendEncode(make([]byte, 0, 64), r.Wallet[:])
	return string(strconv.AppendUint(append(b, '-'), r.Number, 10))
}

// ParseRef reads the text form of a session or round.
func ParseRef(s string) (Ref, error) {
	w, n, ok := strings.Cut(s, "-")
	if !ok {
		return Ref{}, fmt.Errorf("parse %.60q: want <wallet>-<number>", s)
	}
	id, err := ParseID(w)
	if err != nil {
		return Ref{}, err
	}
	number, err := strconv.ParseUint(n, 10, 64)
	if err != nil || number == 0 || strconv.FormatUint(number, 10) != n {
		return Ref{}, fmt.Errorf("parse %.60q: want a positive number after the dash", s)
	}
	return Ref{Wallet: id, Number: number}, nil
}

// Hash is a SHA-256 digest.
type Hash [32]byte

func (h Hash) String() string { return string(hex.AppendEncode(make([]byte, 0, 2*len(h)), h[:])) }

// IsZero reports whether the digest is unset.
func (h Hash) IsZero() bool { return h == Hash{} }

// ParseHash reads 64 hexadecimal digits.
func ParseHash(s string) (Hash, error) {
	var h Hash
	if len(s) != 2*len(h) {
		return Hash{}, fmt.Errorf("parse digest %.70q: want %d hexadecimal digits", s, 2*len(h))
	}
	if _, err := hex.Decode(h[:], []byte(s)); err != nil {
		return Hash{}, fmt.Errorf("parse digest: %w", err)
	}
	return h, nil
}
