package wallet

// NewEpoch ends the log of a lost or restored cluster and begins the log of a new one
// (PROTOCOL 22). The recovered state may lack steps whose outcomes players have
// already seen, so no earlier seed may be used again.
//
// The operation's journal record is the first of the new epoch, and continues the hash
// chain from the last recovered record. Its hash covers the new cluster id and epoch,
// so no later chain hash can equal one of the old cluster's. Sequence numbers do not
// restart, so the results of earlier requests are still found in the same journal. The
// old cluster may have used the next numbers for operations that were lost, so a
// position in the ledger is a pair of epoch and sequence.
//
// Since version 11, the cluster id can stay, which restores one area's shards (PROTOCOL 62).
type NewEpoch struct {
	Meta
	Cluster string
	Epoch   uint32
}

// Kind implements Op.
func (*NewEpoch) Kind() Kind { return KindNewEpoch }

func (o *NewEpoch) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Cluster)
	w.uint(uint64(o.Epoch))
}

func (o *NewEpoch) decode(r *reader) {
	o.Meta.decode(r)
	o.Cluster, o.Epoch = r.string(), r.uint32()
}

// apply invalidates every seed and freezes every open round. It visits all wallets.
//
// It also upgrades an older shard to version 3, which is safe because the recovering
// node is the only voter. The upgrade cannot be a separate Activate operation before
// NewEpoch. That operation would get the next sequence number of the old epoch, which
// the old cluster may already have acknowledged for a different operation.
func (o *NewEpoch) apply(s *Shard) (*Result, error) {
	switch {
	case o.Epoch == s.epoch && o.Cluster == s.cluster:
		return &Result{
			Kind: KindNewEpoch, Effect: Applied, Epoch: s.epoch, Seq: s.seq, TimeMS: s.nowMS, Hash: s.chain,
			Commitment: Origin(s.cluster, s.number, s.epoch), Repeat: true,
		}, nil
	case !validName(o.Cluster) || o.Cluster == s.cluster && s.version < versionAreaEpochs:
		return nil, refuse(CodeInvalid, "a new epoch needs a new cluster id of 1 to %d bytes", maxNameBytes)
	case o.Epoch <= s.epoch:
		return nil, refuse(CodeInvalid, "epoch %d is not after %d", o.Epoch, s.epoch)
	}
	if s.version < versionPacked {
		s.packAll()
		s.version = versionPacked
	}
	for _, id := range s.walletsWithSessions() {
		s.work = nil
		a := s.account(id)
		for _, ses := range append([]*session(nil), a.sessions...) {
			s.invalidateSession(a, ses)
		}
		s.save()
	}
	s.work = nil
	s.cluster, s.epoch, s.keptCluster = o.Cluster, o.Epoch, o.Cluster == s.cluster
	s.readings = nil // the restored registry may be older than they are
	// Forget the last Clock operation, so that shard time does not advance until the
	// new cluster commits its own.
	s.anchorMS, s.anchorBy = 0, ""
	return &Result{Commitment: Origin(o.Cluster, s.number, o.Epoch)}, nil
}

// walletsWithSessions returns the sorted ids of the wallets that have open sessions.
func (s *Shard) walletsWithSessions() (ids []ID) {
	_ = s.wallets.ascend(func(id ID, b []byte) error {
		if openSessions(b) != 0 {
			ids = append(ids, id)
		}
		return nil
	})
	return ids
}

// invalidateSession discards the seed of a session from the previous epoch and closes
// the session. If it has an open round, the round is frozen instead, and the session
// remains, without accepting steps, until two approvers resolve the round.
func (s *Shard) invalidateSession(a *account, ses *session) {
	ses.fixedPart().sealed = nil
	if ses.round == nil {
		s.endSession(a, ses)
		return
	}
	ses.dead, ses.round.frozen = true, true
}
