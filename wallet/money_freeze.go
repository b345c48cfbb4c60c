package wallet

import "slices"

// TouchesFreeze reports whether an order to the player directory asks to place, replace or lift a
// block of withdrawals. The retry of a committed order does not, because it changes nothing.
func (s *Shard) TouchesFreeze(o *Block) (bool, error) {
	if repeat, err := s.decidedKey(o.key(), o.Key, o.digest()); repeat != nil || err != nil {
		return false, err
	}
	b, err := s.personBlock(o.Lookup)
	if err != nil || b.includes(o) {
		return false, err
	}
	if o.Blocked&BlockedWithdraw != 0 {
		return true, nil
	}
	// Only an ended block can be replaced, and the order is applied no earlier than now.
	if o.Change != nil && o.Blocked != 0 {
		return false, nil
	}
	return slices.ContainsFunc(b.all(BlockOrigin{}), func(r BlockRecord) bool {
		// IDs can repeat, and which of those blocks is lifted depends on the time, so all count.
		named := o.Change == nil || o.Change.ID == r.ID || o.Change.ID == "" && !r.NeedsID
		return named && r.Blocked&BlockedWithdraw != 0 && r.Active(s.ClockMS())
	}), nil
}
