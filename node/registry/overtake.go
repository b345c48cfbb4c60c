package registry

// Overtake raises a game's ChangedSeq above the registry sequence number that a shard
// has recorded. After recovery from a lost quorum, a shard may have applied a release
// that the recovered registry has lost. Shards reject lower sequence numbers, so
// without Overtake that shard would never match the registry again.
type Overtake struct {
	Game string `json:"game"`
	// Seq is the registry sequence number that the shard has recorded.
	Seq uint64 `json:"seq"`
}

// furthestAhead limits how far an Overtake operation may advance the registry's
// sequence number. The limit is far above the number of operations that a recovery
// could lose.
const furthestAhead = 1 << 20

func (e *editing) overtake(op *Overtake) *Refusal {
	g := e.Game(op.Game)
	switch {
	case e.rules < 2:
		return refuse(CodeWrongState, "Retry once every voter runs this version.", "the registry follows older rules")
	case g == nil:
		return refuse(CodeUnknownGame, "List the releases.", "there is no game %s", op.Game)
	case g.ChangedSeq > op.Seq:
		return refuse(CodeStale, "No action is needed.", "the registry has a newer change to %s at sequence %d", op.Game, g.ChangedSeq)
	case op.Seq > e.seq+furthestAhead:
		return invalid("sequence %d is too far ahead of this registry", op.Seq)
	}
	e.seq = max(e.seq, op.Seq+1)
	g = e.editGame(op.Game)
	g.ChangedSeq = e.seq
	g.own(g.Releases[0]) // a piece names a game only together with a release
	return nil
}
