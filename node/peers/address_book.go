package peers

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/mesh/membership"
)

const (
	// addressesKey is the metadata key of the address book.
	addressesKey  = "addresses"
	rememberEvery = time.Second
)

// Metadata is the part of *storage.Store that an AddressBook uses.
type Metadata interface {
	Mark(key string) ([]byte, bool)
	SetMark(key string, value []byte) error
}

// AddressBook stores the mesh addresses of the voters that node.yaml does not list. Without it, the
// voters of an added area could find each other after a restart only through another area. An
// address is only a hint, because a connection verifies the peer's certificate.
type AddressBook struct {
	Store Metadata
	// Unlisted returns the current voters that node.yaml does not list.
	Unlisted func() []string
}

// Seeds returns the unlisted voters whose addresses are stored.
func (b AddressBook) Seeds() (seeds []membership.Peer) {
	addresses := b.read()
	for _, node := range b.Unlisted() {
		if mesh := addresses[node]; mesh != "" {
			seeds = append(seeds, membership.Peer{Node: node, Mesh: mesh})
		}
	}
	return seeds
}

// Run stores the addresses that gossip announces, until ctx is done.
func (b AddressBook) Run(ctx context.Context, members func() []membership.Member, log *slog.Logger) {
	for wait.For(ctx, rememberEvery) {
		if err := b.remember(members); err != nil {
			log.WarnContext(ctx, "the addresses of the added voters are not stored; retrying", "error", err)
		}
	}
}

func (b AddressBook) remember(members func() []membership.Member) error {
	unlisted := b.Unlisted()
	if len(unlisted) == 0 {
		return nil
	}
	stored := b.read()
	next := maps.Clone(stored)
	maps.DeleteFunc(next, func(node, _ string) bool { return !slices.Contains(unlisted, node) })
	for _, m := range members() {
		if m.State == membership.StateAlive && m.Mesh != "" && slices.Contains(unlisted, m.Node) {
			next[m.Node] = m.Mesh
		}
	}
	if maps.Equal(stored, next) {
		return nil
	}
	value, err := json.Marshal(next)
	if err != nil {
		return fmt.Errorf("encode the addresses: %w", err)
	}
	return b.Store.SetMark(addressesKey, value)
}

// read treats a missing or unreadable value as empty, because gossip fills it again.
func (b AddressBook) read() map[string]string {
	var addresses map[string]string
	if value, ok := b.Store.Mark(addressesKey); !ok || json.Unmarshal(value, &addresses) != nil || addresses == nil {
		return map[string]string{}
	}
	return addresses
}
