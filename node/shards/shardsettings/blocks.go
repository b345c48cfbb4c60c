package shardsettings

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// Wallet is the block state of a wallet. Operator and Currency are needed only if the shard may
// lack the wallet, which is then opened, so that it cannot be opened later without its blocks.
type Wallet struct {
	wallet.BlockState

	Operator, Currency string
}

// MergeBlocks combines two copies of a player's blocks. The one with the higher number wins,
// whether it blocks or unblocks. As in the ledger, it never removes a self-exclusion whose term
// it does not cover (PROTOCOL 40).
func MergeBlocks(a, b wallet.BlockState) wallet.BlockState {
	if b.Number > a.Number {
		a, b = b, a
	}
	a.Records = b.Records.ReplacedBy(a.Records)
	return a
}

// WalletBlocks returns the blocks that a wallet should have, given its own and those of its
// player. A change reaches the player directory first, so a wallet can have missed it.
func WalletBlocks(own, player wallet.BlockState) wallet.BlockState {
	merged := MergeBlocks(own, player)
	if merged.Blocked == own.Blocked && slices.Equal(merged.Records, own.Records) {
		return own
	}
	merged.Tokens = own.Tokens
	return merged
}

// PlayerBlocks returns the blocks that the player directory should have, given its own and those of
// one of the player's wallets. The wallet's can be newer only after a disaster.
func PlayerBlocks(own, ofWallet wallet.BlockState) wallet.BlockState {
	if ofWallet.Number <= own.Number {
		return own
	}
	ofWallet.Tokens = own.Tokens
	return MergeBlocks(own, ofWallet)
}

// Directory holds the keys of the player directory.
type Directory interface {
	Lookup(operator, player, currency string) [32]byte
	OpenIdentity(wallet [16]byte, identity, wrapped []byte) (player string, err error)
}

// PlayerOf returns the digest under which the blocks of a claim's player are stored. Only the
// player's name connects the two, so it is decrypted. ok is false if the keys do not match.
func PlayerOf(keys Directory, c *wallet.Claim) (player wallet.Hash, ok bool) {
	name, err := keys.OpenIdentity(c.Wallet, c.Identity, c.WrappedKey)
	if err != nil || keys.Lookup(c.Operator, name, c.Currency) != c.Lookup {
		return wallet.Hash{}, false
	}
	return keys.Lookup(c.Operator, name, ""), true
}

func missingBlocks(sh *wallet.Shard, want Settings, meta wallet.Meta) (ops []wallet.Op, _ error) {
	head := sh.Head()
	head.Version = max(head.Version, want.Version)
	for _, player := range slices.SortedFunc(maps.Keys(want.Players), func(a, b wallet.Hash) int { return bytes.Compare(a[:], b[:]) }) {
		have, err := sh.PlayerBlock(player)
		if err != nil {
			return nil, fmt.Errorf("read a player's blocks: %w", err)
		}
		if blocks := want.Players[player]; lacksBlocks(have, blocks) {
			ops = append(ops, setBlocks(head, wallet.Block{Meta: meta, Lookup: player}, have, blocks)...)
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(want.Wallets), func(a, b wallet.ID) int { return bytes.Compare(a[:], b[:]) }) {
		w := want.Wallets[id]
		have, exists := sh.WalletBlock(id)
		if !lacksBlocks(have, w.BlockState) && (have.Number > w.Number || have.Tokens >= w.Tokens) {
			continue
		}
		if !exists {
			ops = append(ops, &wallet.OpenWallet{Meta: meta, Operator: w.Operator, Currency: w.Currency, Wallet: id})
		}
		ops = append(ops, setBlocks(head, wallet.Block{Meta: meta, Wallet: id}, have, w.BlockState)...)
	}
	return ops, nil
}

func lacksBlocks(have, want wallet.BlockState) bool {
	if have.Number != want.Number {
		return have.Number < want.Number
	}
	return have.Blocked != want.Blocked || !slices.Equal(have.Records, have.Records.ReplacedBy(want.Records))
}

// setBlocks returns the operations that bring the wallet or player that op names from one block
// state to another. The last one sets the blocks, and any before it only revoke tokens.
func setBlocks(head wallet.Head, op wallet.Block, have, want wallet.BlockState) (ops []wallet.Op) {
	op.Person, op.Number = op.Actor, want.Number
	add := func() {
		// Each operation advances the shard's sequence, so no later call repeats a key.
		op.Key = fmt.Sprintf("settings-%d-%d", head.Epoch, head.Seq+uint64(len(ops)))
		ops = append(ops, new(op))
	}
	// Each block of play revokes one generation of tokens, including the final block.
	generation := have.Tokens
	if want.Blocked != 0 || want.Records.AddsTo(have.Records) {
		generation++
	}
	for op.Blocked = wallet.BlockedPlay; generation < want.Tokens; generation++ {
		add()
	}
	op.Blocked = want.Blocked
	op.Requests = want.Requests
	if op.FitVersion(head.Version); len(have.Records)+len(want.Records)+len(op.Requests) != 0 {
		op.Copy = new(want.All(wallet.BlockOrigin{Reason: op.Reason, Person: op.Person}))
		op.Blocked = op.Copy.Blocked(head.TimeMS)
	}
	add()
	return ops
}
