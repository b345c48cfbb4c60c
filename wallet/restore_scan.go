package wallet

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
)

// The methods in this file let a restore compare two states of a shard. Their callbacks
// must not apply entries to the shard that is being scanned.

// BlockState is the result of all Block operations on a wallet or player.
type BlockState struct {
	// Blocked is the legacy block, which applies in addition to Records.
	Blocked Blocked
	Records BlockRecords
	// Requests is empty before version 12.
	Requests BlockRequests `json:",omitempty"`
	// Tokens counts the revocations of the player's tokens.
	Tokens uint64
	// Seq is the sequence of the last Block operation, and Number the highest Block.Number.
	Seq, Number uint64
}

func (b *block) state() BlockState {
	if b == nil {
		return BlockState{}
	}
	return BlockState{Blocked: b.legacy, Records: b.records, Requests: b.requests, Tokens: b.tokens, Seq: b.seq, Number: b.number}
}

// WalletBlock returns a wallet's block state, and reports whether the wallet exists.
func (s *Shard) WalletBlock(id ID) (BlockState, bool) {
	a := s.account(id)
	if a == nil {
		return BlockState{}, false
	}
	return a.block.state(), true
}

// All returns the records, followed by the legacy block with the given origin.
func (b BlockState) All(legacy BlockOrigin) BlockRecords {
	return (&block{legacy: b.Blocked, records: b.Records}).all(legacy)
}

// WalletLimits returns a wallet's limits and losses, or the zero value.
func (s *Shard) WalletLimits(id ID) LimitState {
	if a := s.account(id); a != nil {
		return a.limits
	}
	return LimitState{}
}

// PlayerBlock returns one block state of the player directory.
func (s *Shard) PlayerBlock(lookup Hash) (BlockState, error) {
	b, err := s.personBlock(lookup)
	return b.state(), err
}

// PlayerBlocks returns the block states in the player directory, by Block.Lookup.
func (s *Shard) PlayerBlocks() (map[Hash]BlockState, error) {
	return s.PlayerBlocksAfter(Hash{}, math.MaxInt)
}

// PlayerBlocksAfter is like PlayerBlocks, for the first limit digests that are greater than after.
// It skips the earlier part of the directory, so all pages together cost one scan.
func (s *Shard) PlayerBlocksAfter(after Hash, limit int) (map[Hash]BlockState, error) {
	all, full := map[Hash]BlockState{}, errors.New("the page is full")
	err := s.scanDirectory(after, func(c *Claim) error {
		if !c.Wallet.IsZero() || compareHash(c.Lookup, after) <= 0 {
			return nil
		}
		if len(all) >= limit {
			return full
		}
		b, err := s.personBlock(c.Lookup)
		all[c.Lookup] = b.state()
		return err
	})
	if errors.Is(err, full) {
		return all, nil
	}
	return all, err
}

// ScanClaims calls visit for each claim in the player directory, ordered by Lookup.
func (s *Shard) ScanClaims(visit func(Claim) error) error {
	return s.scanDirectory(Hash{}, func(c *Claim) error {
		if c.Wallet.IsZero() {
			return nil
		}
		return visit(*c)
	})
}

// ClaimsAfter returns an operator's claims among the limit directory entries that follow a digest.
// next is the digest to continue after, or zero at the end of the directory.
func (s *Shard) ClaimsAfter(operator string, after Hash, limit int) (claims []Claim, next Hash, err error) {
	full := errors.New("the page is full")
	err = s.scanDirectory(after, func(c *Claim) error {
		if compareHash(c.Lookup, after) <= 0 {
			return nil
		}
		if !c.Wallet.IsZero() && c.Operator == operator {
			claims = append(claims, *c)
		}
		if limit--; limit <= 0 {
			next = c.Lookup
			return full
		}
		return nil
	})
	if errors.Is(err, full) {
		err = nil
	}
	return claims, next, err
}

// ClaimOfWallet looks for a wallet's claim among limit directory entries, starting at from. It
// unpacks no other entry. next is where to continue, or zero if the search has ended.
func (s *Shard) ClaimOfWallet(id, from ID, limit int) (claim *Claim, next ID) {
	if s.persons.root == nil || id.IsZero() {
		return nil, ID{}
	}
	_ = s.persons.root.ascendFrom(&from, 0, func(key ID, b []byte) error {
		switch limit--; {
		case limit < 0:
			next = key
		case bytes.HasPrefix(b[len(key):], id[:]): // the rest of the digest comes first
			claim, _ = s.claimed(Hash(slices.Concat(key[:], b[:len(key)])))
		default:
			return nil
		}
		return errPageFull
	})
	return claim, next
}

// ClaimAt returns the claim with a digest, and reports whether there is one.
func (s *Shard) ClaimAt(lookup Hash) (Claim, bool) {
	c, err := s.claimed(lookup)
	if c == nil || err != nil || c.Wallet.IsZero() {
		return Claim{}, false
	}
	return *c, true
}

// scanDirectory visits the entries of the player directory in order. It may skip those before from.
func (s *Shard) scanDirectory(from Hash, visit func(*Claim) error) error {
	for _, lookup := range slices.SortedFunc(maps.Keys(s.directory), func(a, b Hash) int { return bytes.Compare(a[:], b[:]) }) {
		if err := visit(s.directory[lookup]); err != nil {
			return err
		}
	}
	if s.persons.root == nil {
		return nil
	}
	var c Claim
	return s.persons.root.ascendFrom(new(ID(from[:16])), 0, func(key ID, b []byte) error {
		if err := c.unpack(key, b, s.names.list); err != nil {
			return fmt.Errorf("read the player directory: %w", err)
		}
		return visit(&c)
	})
}

// ScanWallets calls visit for each wallet, ordered by ID.
func (s *Shard) ScanWallets(visit func(ID) error) error {
	for _, id := range slices.SortedFunc(maps.Keys(s.accounts), func(a, b ID) int { return bytes.Compare(a[:], b[:]) }) {
		if err := visit(id); err != nil {
			return err
		}
	}
	return s.wallets.ascend(func(id ID, _ []byte) error { return visit(id) })
}

// OperatorProfiles returns a copy of every operator's profile, sorted by name.
func (s *Shard) OperatorProfiles() (all []Operator) {
	for _, name := range slices.Sorted(maps.Keys(s.operators)) {
		all = append(all, *s.operators[name])
	}
	return all
}

// TimeOf returns the shard time at which e would start if it were applied next.
func (s *Shard) TimeOf(e *Entry) int64 {
	clock := Shard{nowMS: s.nowMS, anchorMS: s.anchorMS, anchorBy: s.anchorBy, steps: s.steps}
	clock.advance(e)
	return clock.nowMS
}
