package wallet

import "fmt"

func (s *Shard) encodeHead(w *writer) {
	w.string(s.cluster)
	w.uint(uint64(s.number))
	w.uint(uint64(s.epoch))
	w.byte(s.version)
	w.uint(s.seq)
	w.hash(s.chain)
	w.int(s.nowMS)
	w.int(s.anchorMS)
	w.string(s.anchorBy)
	w.uint(uint64(len(s.checkpoints)))
	for _, c := range s.checkpoints {
		w.uint(c.Seq)
		w.hash(c.Hash)
	}
	if s.version >= versionActors {
		w.uint(s.byTokenSeq)
	}
	if s.version >= versionFair {
		w.int(s.setBackMS)
		if s.guessed {
			w.bool(true)
		}
	}
	if len(s.epochs) != 0 {
		w.byte(tagEpochs)
		s.epochs.encode(w)
	}
	if len(s.keyFiles) != 0 && s.version < versionKeyRecords {
		w.byte(tagKeyFiles)
		w.uint(uint64(len(s.keyFiles)))
		for i := range s.keyFiles {
			s.keyFiles[i].encode(w)
		}
	}
	s.encodePots(w)
	s.encodeReadings(w)
	s.steps.encode(w)
	if s.resumedMS != 0 {
		w.byte(tagResumed)
		w.int(s.resumedMS)
	}
	if s.keptCluster {
		w.byte(tagAreaEpoch)
	}
}

func (s *Shard) decodeHead(r *reader) {
	s.cluster, s.number, s.epoch, s.version = r.string(), r.uint32(), r.uint32(), r.byte()
	s.seq, s.chain, s.nowMS, s.anchorMS, s.anchorBy = r.uint(), r.hash(), r.int(), r.int(), r.string()
	for range r.items() {
		s.checkpoints = append(s.checkpoints, Checkpoint{Seq: r.uint(), Hash: r.hash()})
	}
	if s.version >= versionActors {
		s.byTokenSeq = r.uint()
	}
	if s.version >= versionFair {
		s.setBackMS = r.int()
		s.guessed = r.tagged(1) // a true value, or nothing
	}
	if s.version >= versionReconcile && r.tagged(tagEpochs) {
		s.epochs = r.pastEpochs()
		r.set(len(s.epochs) != 0 && s.epochs.valid(s.epoch))
	}
	if s.version >= versionKeyFiles && s.version < versionKeyRecords && r.tagged(tagKeyFiles) {
		for range r.items() {
			var f KeyFile
			f.decode(r)
			r.set(f.Keys != 0 && f.Keys <= MaxKeyFileKeys)
			s.addKeyFile(f, keyOrigin{})
		}
		r.set(len(s.keyFiles) != 0)
	}
	s.decodePots(r)
	s.decodeReadings(r)
	if s.version >= versionClockSteps {
		s.steps.decode(r)
	}
	if s.version >= versionForeignTimes && r.tagged(tagResumed) {
		s.resumedMS = r.int()
		r.set(s.resumedMS != 0)
	}
	s.keptCluster = s.version >= versionAreaEpochs && r.tagged(tagAreaEpoch)
	if r.err == nil && s.version > Version {
		r.fail(fmt.Errorf("ledger version %d: %w", s.version, ErrUnsupported))
	}
}

func (a *account) encode(w *writer) {
	w.id(a.id)
	w.string(a.operator)
	w.string(a.currency.Code)
	w.byte(a.currency.Exponent)
	w.int(a.balance)
	w.int(a.held)
	w.uint(a.seq)
	w.uint(a.lastSession)
	w.uint(a.lastRound)
	w.int(a.lastRoundMS)
	for _, list := range [][]*session{a.sessions, a.closed} {
		w.uint(uint64(len(list)))
		for _, ses := range list {
			ses.encode(w)
		}
	}
}

func (a *account) decode(r *reader) {
	a.id, a.operator = r.id(), r.string()
	a.currency = Currency{Code: r.string(), Exponent: r.byte()}
	a.balance, a.held, a.seq = r.int(), r.int(), r.uint()
	a.lastSession, a.lastRound, a.lastRoundMS = r.uint(), r.uint(), r.int()
	for _, list := range []*[]*session{&a.sessions, &a.closed} {
		for range r.items() {
			ses := &session{}
			ses.decode(r)
			*list = append(*list, ses)
		}
	}
}

func (s *session) encode(w *writer) {
	w.uint(s.number)
	f := &s.fixed
	w.string(f.key)
	w.string(s.game)
	w.string(f.clientSeed)
	w.hash(f.commitment)
	w.bytes(f.sealed)
	w.string(f.keyID)
	w.uint(uint64(f.algorithm))
	w.int(s.openedMS)
	w.uint(s.decided)
	w.uint(s.nonce)
	w.uint(s.rounds)
	w.bool(s.round != nil)
	if s.round != nil {
		s.round.encode(w)
	}
	w.uint(uint64(len(s.recent)))
	for _, d := range s.recent {
		w.hash(d.request)
		d.saved.result.encodeSealed(w)
	}
	s.opened.result.encodeSealed(w)
	w.bool(s.closing.result != nil)
	if s.closing.result != nil {
		s.closing.result.encodeSealed(w)
	}
	w.bool(s.resolved != nil)
	if s.resolved != nil {
		w.uint(s.resolved.round)
		w.string(s.resolved.approvers[0])
		w.string(s.resolved.approvers[1])
		w.byte(byte(s.resolved.resolution))
		s.resolved.saved.result.encodeSealed(w)
	}
}

func (s *session) decode(r *reader) {
	f := &s.fixed
	s.number, f.key, s.game, f.clientSeed = r.uint(), r.string(), r.string(), r.string()
	f.commitment, f.sealed, f.keyID, f.algorithm = r.hash(), r.bytes(), r.string(), r.uint32()
	s.openedMS, s.decided, s.nonce, s.rounds = r.int(), r.uint(), r.uint(), r.uint()
	if r.bool() {
		s.round = &round{}
		s.round.decode(r)
	}
	for range r.items() {
		d := decidedStep{request: r.hash()}
		d.saved = decodeSavedResult(r)
		d.step = d.saved.result.Step
		s.recent = append(s.recent, d)
	}
	for i, d := range s.recent {
		if r.err == nil && d.step != s.decided-uint64(len(s.recent)-1-i) {
			r.fail(fmt.Errorf("step %d of session %d is out of sequence: %w", d.step, s.number, ErrDamaged))
		}
	}
	s.opened = decodeSavedResult(r)
	if r.bool() {
		s.closing = decodeSavedResult(r)
	}
	if r.bool() {
		s.resolved = &resolved{round: r.uint(), approvers: [2]string{r.string(), r.string()}, resolution: Resolution(r.byte())}
		s.resolved.saved = decodeSavedResult(r)
	}
}

func (o *round) encode(w *writer) {
	w.uint(o.number)
	w.hash(o.digest)
	w.uint(uint64(o.mode.ID))
	w.string(o.mode.Name)
	w.uint(uint64(o.mode.CostX100))
	w.uint(o.mode.MaxWinX)
	w.int(o.stakeMinor)
	w.int(o.costMinor)
	w.int(o.win.minor)
	w.uint(uint64(o.nextActions))
	w.bytes(o.state)
	w.bool(o.frozen)
	w.string(o.approver)
	w.byte(byte(o.resolution))
	if o.approver != "" {
		o.approval.result.encodeSealed(w)
	}
	if w.format >= versionReleases {
		w.uint(uint64(o.meter))
		w.uint(o.fuel)
	}
}

func (o *round) decode(r *reader) {
	o.number, o.digest = r.uint(), r.hash()
	o.mode = Mode{ID: r.uint32(), Name: r.string(), CostX100: r.uint32(), MaxWinX: r.uint()}
	o.stakeMinor, o.costMinor, o.win.minor = r.int(), r.int(), r.int()
	o.nextActions, o.state, o.frozen = r.uint32(), r.bytes(), r.bool()
	o.approver, o.resolution = r.string(), Resolution(r.byte())
	if o.approver != "" {
		o.approval = decodeSavedResult(r)
	}
	if r.format >= versionReleases {
		o.meter, o.fuel = r.uint16(), r.uint()
	}
}

// encode writes a game as a Release, or as a Catalogue in format 1.
func (g *game) encode(w *writer) {
	if w.format >= versionReleases {
		g.release.encodeBase(w)
		g.encodeHalt(w)
		g.release.encodeOptional(w)
		return
	}
	c := g.catalogue()
	c.Enabled = !g.halted
	c.encode(w)
}

func (g *game) decode(r *reader) {
	if r.format >= versionReleases {
		g.release.decodeBase(r)
		g.decodeHalt(r)
		g.release.decodeOptional(r)
		return
	}
	c := &Catalogue{}
	c.decode(r)
	*g = *gameOf(c)
}

func (t *tally) encode(w *writer) {
	w.hash(t.Digest)
	w.string(t.Mode)
	w.uint(t.Rounds)
	w.uint(t.Incidents)
	w.uint(t.ReturnX1000000)
	for _, n := range t.Counts {
		w.uint(n)
	}
	w.uint(t.lastSeq)
	if w.format >= versionFair {
		t.forming.encode(w)
		t.ending.encode(w)
		w.int(t.sinceMS)
	}
}

func (t *tally) decode(r *reader) {
	t.Digest, t.Mode = r.hash(), r.string()
	t.Rounds, t.Incidents, t.ReturnX1000000 = r.uint(), r.uint(), r.uint()
	for i := range t.Counts {
		t.Counts[i] = r.uint()
	}
	t.lastSeq = r.uint()
	if r.format >= versionFair {
		t.forming.decode(r)
		t.ending.decode(r)
		t.sinceMS = r.int()
	}
}

func (c *cashRecord) encode(w *writer, key cashKey) {
	w.string(key.operator)
	w.string(key.id)
	w.hash(c.request)
	w.byte(byte(c.kind))
	w.id(c.wallet)
	w.int(c.amount)
	w.bool(c.tombstone)
	w.bool(c.reversed)
	w.int(c.timeMS)
	c.sealed().encodeSealed(w)
}

func (c *cashRecord) decode(r *reader) cashKey {
	key := cashKey{operator: r.string(), id: r.string()}
	c.request, c.kind, c.wallet, c.amount = r.hash(), Kind(r.byte()), r.id(), r.int()
	c.tombstone, c.reversed, c.timeMS = r.bool(), r.bool(), r.int()
	c.saved = decodeSavedResult(r)
	return key
}

// encodeSealed writes a result followed by its chain hash and salt.
func (r *Result) encodeSealed(w *writer) { r.encode(w); w.hash(r.Hash); w.hash(r.Salt) }

func decodeSavedResult(r *reader) savedResult {
	res := &Result{}
	res.decodeSealed(r)
	return savedResult{seq: res.Seq, result: res}
}

// sealed returns the transaction's stored result. The result is empty if the
// transaction was cancelled before it arrived.
func (c *cashRecord) sealed() *Result {
	if c.saved.result == nil {
		return &Result{}
	}
	return c.saved.result
}

func (r *Result) decodeSealed(rd *reader) {
	r.decode(rd)
	r.Hash, r.Salt = rd.hash(), rd.hash()
}
