package wallet

import "fmt"

// keptClaims is how many of a shard's newest wallets have a copy of their directory entry.
const keptClaims = 4096

// keepClaimCopy stores the directory entry of the wallet that is being opened, in place of the
// oldest copy. The directory's shard may lose its last operations in a disaster. Without the copy,
// the player would then get a second wallet, in which a repeated deposit is new (PROTOCOL 63).
func (s *Shard) keepClaimCopy(c *Claim) {
	slot, w := s.wallets.count%keptClaims, &writer{}
	c.encode(w)
	s.claimCopies.put(ID{byte(slot), byte(slot >> 8)}, w.b)
}

// dropClaimCopy deletes what links a wallet to its player.
func (s *Shard) dropClaimCopy(id ID) {
	var slots []ID
	s.scanClaimCopies(func(slot ID, c *Claim) {
		if c.Wallet == id {
			slots = append(slots, slot)
		}
	})
	for _, slot := range slots {
		s.claimCopies.drop(slot)
	}
}

// ClaimCopies returns the copies of the directory entries of the shard's newest wallets.
func (s *Shard) ClaimCopies() (all []Claim) {
	s.scanClaimCopies(func(_ ID, c *Claim) { all = append(all, *c) })
	return all
}

func (s *Shard) scanClaimCopies(visit func(slot ID, c *Claim)) {
	err := s.claimCopies.ascend(func(slot ID, b []byte) error {
		c, err := unpackClaimCopy(b)
		visit(slot, c)
		return err
	})
	if err != nil {
		panic(fmt.Sprintf("the copy of a directory entry: %v", err)) // Restore has validated it
	}
}

func unpackClaimCopy(b []byte) (*Claim, error) {
	c, r := &Claim{}, &reader{b: b}
	c.decode(r)
	return c, r.done()
}
