package client

import (
	"slices"
	"strconv"
)

// slotOf returns the slot that selects a wallet's shard. It is the first byte of the wallet's ID.
func slotOf(wallet string) (slot int, ok bool) {
	first, err := strconv.ParseUint(wallet[:min(2, len(wallet))], 16, 8)
	return int(first), err == nil
}

// noteLeader records the node that has committed an operation of a wallet.
func (c *Client) noteLeader(wallet string, leader *node) {
	slot, ok := slotOf(wallet)
	if !ok || leader == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.leaders == nil {
		c.leaders = map[int]*node{}
	}
	c.leaders[slot] = leader
}

// likelyLeaders returns the last leader of a wallet's slot. Without one, it returns those of the
// nearest known slots on either side, the nearer first, because shards own ranges of slots.
func (c *Client) likelyLeaders(wallet string) (likely []*node) {
	slot, ok := slotOf(wallet)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !ok || c.leaders == nil {
		return nil
	}
	if leader := c.leaders[slot]; leader != nil {
		return []*node{leader}
	}
	sides := []int{-1, 1}
	for distance := 1; distance < 256; distance++ {
		sides = slices.DeleteFunc(sides, func(side int) bool {
			leader := c.leaders[slot+side*distance]
			if leader != nil {
				likely = append(likely, leader)
			}
			return leader != nil
		})
	}
	return likely
}
