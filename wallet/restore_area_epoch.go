package wallet

// versionAreaEpochs is the first ledger version in which a [NewEpoch] can keep the cluster id.
const versionAreaEpochs = 11

// tokenEpochShift leaves room for all revocations of a player's tokens below the epoch.
const tokenEpochShift = 32

// AreaEpoch returns the shard's epoch if the restore of an area began it, and otherwise 0
// (PROTOCOL 62). It stands in wherever a whole restore relies on the new cluster id.
func (s *Shard) AreaEpoch() uint32 {
	if s.keptCluster {
		return s.epoch
	}
	return 0
}

// tokenGeneration returns the least generation of a player's token that is valid. The restore of an
// area revokes all tokens and launch codes, because it may have lost a sign-out or a redemption.
func (s *Shard) tokenGeneration(a *account) uint64 {
	return uint64(s.AreaEpoch())<<tokenEpochShift + a.tokens()
}
