package wallet

// NewEpoch ends the log of a lost or restored cluster and begins that of a new
// one (PROTOCOL 22): what the shard holds may be older than what the old cluster
// acknowledged, so nothing that was drawn before it may be drawn on.
//
// Its record is the seam. It is the last that links to the old log's head and
// the first of the new epoch: its input names cluster and epoch, its leaf covers
// the epoch, and every later hash follows from it. So the hash after it is the
// new log's origin, and no hash of the new log is one of the old. Sequences go
// on, so that keys decided before are found in the same journal; a place in the
// ledger is (epoch, sequence).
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

// apply kills every seed and freezes every open round. It visits all wallets.
// A shard of an older version follows version 3 from here on, by this very
// operation: whoever recovers a cluster is its only voter, and anything before the
// seam would take the place of what the old cluster acknowledged last.
func (o *NewEpoch) apply(s *Shard) (*Result, error) {
	switch {
	case o.Epoch == s.epoch && o.Cluster == s.cluster:
		return &Result{
			Kind: KindNewEpoch, Effect: Applied, Epoch: s.epoch, Seq: s.seq, TimeMS: s.nowMS, Hash: s.chain,
			Commitment: Origin(s.cluster, s.number, s.epoch), Repeat: true,
		}, nil
	case !validName(o.Cluster) || o.Cluster == s.cluster:
		return nil, refuse(CodeInvalid, "a new epoch needs a new cluster id of 1 to %d bytes", maxNameBytes)
	case o.Epoch <= s.epoch:
		return nil, refuse(CodeInvalid, "epoch %d is not after %d", o.Epoch, s.epoch)
	}
	if s.version < versionPacked {
		s.packAll()
		s.version = versionPacked
	}
	for _, id := range s.seated() {
		s.work = nil
		a := s.account(id)
		for _, ses := range append([]*session(nil), a.sessions...) {
			s.bury(a, ses)
		}
		s.save()
	}
	s.work = nil
	s.cluster, s.epoch = o.Cluster, o.Epoch
	// The new cluster's voters agree on the time anew.
	s.anchorMS, s.anchorBy = 0, ""
	return &Result{Commitment: Origin(o.Cluster, s.number, o.Epoch)}, nil
}

// seated gives the wallets with open sessions, in order.
func (s *Shard) seated() (ids []ID) {
	_ = s.wallets.ascend(func(id ID, b []byte) error {
		if openSessions(b) != 0 {
			ids = append(ids, id)
		}
		return nil
	})
	return ids
}

// bury ends a session whose seed died with its epoch. Its round, if one is open,
// is frozen and held until two persons resolve it; the session stays for that
// alone and takes no step.
func (s *Shard) bury(a *account, ses *session) {
	ses.fix().sealed = nil
	if ses.round == nil {
		s.endSession(a, ses)
		return
	}
	ses.dead, ses.round.frozen = true, true
}
