package wallet

import "slices"

// Release sets the builds that this shard runs for a game, as specified by the release
// registry. It requires version 2.
type Release struct {
	Meta
	Game string
	// RegistrySeq is the registry sequence at which the release was read. The shard
	// refuses a release that is older than its current one.
	RegistrySeq uint64
	Enabled     bool
	// Live is the build for all wallets outside the canary. A zero digest means that
	// there is none.
	Live Build
	// Canary, if not nil, is the build for CanaryShareX10000 ten-thousandths of the
	// wallets.
	Canary            *Build
	CanaryShareX10000 uint32
	MinStakeMinor     int64
	MaxStakeMinor     int64
	// StakeLimits override MinStakeMinor and MaxStakeMinor for specific currencies
	// and, optionally, operators. They require ledger version 5.
	StakeLimits []StakeLimit
	// Replaced lists the formerly live builds to which a catalogue may pin the game. It requires
	// ledger version 8.
	Replaced []Build
}

// Kind implements Op.
func (*Release) Kind() Kind { return KindRelease }

func (o *Release) encode(w *writer) { o.encodeBase(w); o.encodeOptional(w) }

func (o *Release) decode(r *reader) { o.decodeBase(r); o.decodeOptional(r) }

func (o *Release) encodeOptional(w *writer) {
	if len(o.Replaced) != 0 {
		w.byte(tagReplaced)
		encodeEach(w, o.Replaced, func(w *writer, b Build) { b.encode(w) })
	}
	encodeStakeLimits(w, o.StakeLimits)
}

func (o *Release) decodeOptional(r *reader) {
	if o.Replaced = nil; r.tagged(tagReplaced) {
		o.Replaced = decodeEach(r, func(r *reader) (b Build) { b.decode(r); return b })
		r.set(len(o.Replaced) != 0)
	}
	o.StakeLimits = decodeStakeLimits(r)
}

// encodeBase writes the fields that Release has had since version 2.
func (o *Release) encodeBase(w *writer) {
	o.Meta.encode(w)
	w.string(o.Game)
	w.uint(o.RegistrySeq)
	w.bool(o.Enabled)
	o.Live.encode(w)
	w.bool(o.Canary != nil)
	if o.Canary != nil {
		o.Canary.encode(w)
	}
	w.uint(uint64(o.CanaryShareX10000))
	w.int(o.MinStakeMinor)
	w.int(o.MaxStakeMinor)
}

func (o *Release) decodeBase(r *reader) {
	o.Meta.decode(r)
	o.Game, o.RegistrySeq, o.Enabled = r.string(), r.uint(), r.bool()
	o.Live.decode(r)
	if r.bool() {
		o.Canary = &Build{}
		o.Canary.decode(r)
	}
	o.CanaryShareX10000, o.MinStakeMinor, o.MaxStakeMinor = r.uint32(), r.int(), r.int()
}

func (o *Release) fieldsVersion() uint8 {
	if len(o.Replaced) != 0 {
		return versionPins
	}
	return versionFairIf(len(o.StakeLimits) != 0)
}

// apply installs the release. It does not lift a quarantine or resume a halted game,
// and open rounds continue on the build they started with.
func (o *Release) apply(s *Shard) (*Result, error) {
	if len(o.Replaced) != 0 && s.version < versionPins {
		return nil, refuseRetryable(CodeUnsupportedVersion, "replaced builds need ledger version %d, but version %d is active", versionPins, s.version)
	}
	if err := o.check(); err != nil {
		return nil, err
	}
	if err := s.checkLimits(o.MinStakeMinor, o.MaxStakeMinor, o.StakeLimits); err != nil {
		return nil, err
	}
	held := s.games[o.Game]
	if held != nil {
		switch old := &held.release; {
		case o.RegistrySeq < old.RegistrySeq:
			return nil, refuse(CodeStaleRelease, "the shard is at registry sequence %d, but the release is from sequence %d", old.RegistrySeq, o.RegistrySeq)
		case o.RegistrySeq > old.RegistrySeq:
		case !old.sameBuilds(o) && !s.onlyRaisesMeter(old, o):
			return nil, refuse(CodeStaleRelease, "the shard already has a different release for registry sequence %d", o.RegistrySeq)
		case old.sameBuilds(o) && old.sameLimits(o) && old.sameReplaced(o):
			return &Result{
				Kind: KindRelease, Effect: Applied, Epoch: s.epoch, Seq: s.seq, TimeMS: s.nowMS, Hash: s.chain,
				Game: o.Game, Digest: o.Live.Digest, Repeat: true,
			}, nil
		}
	}
	if s.version < versionFair {
		for _, b := range o.builds() {
			if err := s.checkBudget(b); err != nil {
				return nil, err
			}
		}
	}
	next := &game{release: *o}
	if held != nil {
		next.halted = held.halted
		next.haltedBy = held.haltedBy
	}
	s.games[o.Game] = next
	if o.Canary != nil && s.version >= versionFair && !(held != nil && held.release.Canary != nil && held.release.Canary.Digest == o.Canary.Digest) {
		// A new canary is judged only on rounds played from now on.
		s.forgetTallies(o.Canary.Digest)
	}
	return &Result{Game: o.Game, Digest: o.Live.Digest}, nil
}

func (o *Release) check() error {
	switch {
	case !validName(o.Game) || o.RegistrySeq == 0:
		return refuse(CodeInvalid, "a release needs a game and the registry's sequence")
	case o.Canary == nil && o.CanaryShareX10000 != 0 || o.CanaryShareX10000 > ShareAll:
		return refuse(CodeInvalid, "a canary share must be 0 to %d, and needs a canary build", ShareAll)
	case o.Canary != nil && o.Canary.Digest == o.Live.Digest:
		return refuse(CodeInvalid, "the canary must differ from the live build")
	case o.Live.Digest.IsZero() && (o.Live.Version != "" || len(o.Live.Modes) != 0 || o.Live.MeterVersion != 0 || o.Live.FuelPerStep != 0):
		return refuse(CodeInvalid, "the live build has no digest")
	case o.Live.Digest.IsZero() && o.Canary == nil && o.Enabled:
		return refuse(CodeInvalid, "an enabled game needs a build")
	}
	for _, b := range o.AllBuilds() {
		if b.Digest.IsZero() || !validName(b.Version) {
			return refuse(CodeInvalid, "a build needs a digest and a version")
		}
		if err := checkModes(b.Modes); err != nil {
			return err
		}
	}
	return nil
}

// builds returns the live and canary builds, if they are present.
func (o *Release) builds() []*Build {
	var list []*Build
	if !o.Live.Digest.IsZero() {
		list = append(list, &o.Live)
	}
	if o.Canary != nil {
		list = append(list, o.Canary)
	}
	return list
}

// AllBuilds returns the live, canary and replaced builds.
func (o *Release) AllBuilds() []*Build {
	list := o.builds()
	for i := range o.Replaced {
		list = append(list, &o.Replaced[i])
	}
	return list
}

// sameReplaced can be false at one registry sequence, because a shard gets its replaced builds
// only once it has activated version 8.
func (o *Release) sameReplaced(p *Release) bool {
	return slices.EqualFunc(o.Replaced, p.Replaced, func(a, b Build) bool { return a.equal(&b) })
}

func (o *Release) runs(digest Hash) bool {
	return slices.ContainsFunc(o.builds(), func(b *Build) bool { return b.Digest == digest })
}

func (o *Release) sameLimits(p *Release) bool {
	return o.MinStakeMinor == p.MinStakeMinor && o.MaxStakeMinor == p.MaxStakeMinor && slices.Equal(o.StakeLimits, p.StakeLimits)
}

// sameBuilds reports whether two releases assign the same builds to the same wallets.
func (o *Release) sameBuilds(p *Release) bool {
	return o.Enabled == p.Enabled && o.CanaryShareX10000 == p.CanaryShareX10000 &&
		o.Live.equal(&p.Live) && (o.Canary == nil) == (p.Canary == nil) && (o.Canary == nil || o.Canary.equal(p.Canary))
}

func (b *Build) equal(c *Build) bool {
	return b.Version == c.Version && b.Digest == c.Digest && b.MeterVersion == c.MeterVersion && b.FuelPerStep == c.FuelPerStep &&
		slices.Equal(b.Modes, c.Modes)
}

// onlyRaisesMeter reports whether this release has the same builds as the previous
// one, except that a build may have a newer fuel meter and, with it, a different fuel
// budget. Nodes propose such a release after an upgrade changes how fuel is counted.
// It returns false before ledger version 5.
func (s *Shard) onlyRaisesMeter(old, o *Release) bool {
	if s.version < versionFair || (old.Canary == nil) != (o.Canary == nil) {
		return false
	}
	as := *o
	as.Live = o.Live.withMeterOf(&old.Live)
	if o.Canary != nil {
		canary := o.Canary.withMeterOf(old.Canary)
		as.Canary = &canary
	}
	return old.sameBuilds(&as)
}

// withMeterOf returns a copy of b that has old's meter version and fuel, if old's
// meter version is lower.
func (b *Build) withMeterOf(old *Build) Build {
	same := *b
	if b.MeterVersion > old.MeterVersion {
		same.MeterVersion, same.FuelPerStep = old.MeterVersion, old.FuelPerStep
	}
	return same
}

// checkBudget returns a refusal if b would change the meter version or fuel budget of
// a module that this shard is running. Up to ledger version 4, steps evaluated under
// either the old or the new budget would be accepted, and a replay could not tell
// which was used. Since version 5 the Basis of a round's first step records the
// budget.
//
// No other decision may depend on the budgets in s.pins, because they can differ
// between replicas. A running replica may still hold the budget of a round that has
// ended, while a replica restored from a snapshot does not.
func (s *Shard) checkBudget(b *Build) error {
	differs := func(meter uint16, fuel uint64) bool {
		return (meter != 0 || fuel != 0) && (meter != b.MeterVersion || fuel != b.FuelPerStep)
	}
	p := s.pins[b.Digest]
	found := p != nil && differs(p.meter, p.fuel)
	for _, g := range s.games {
		for _, x := range g.release.builds() {
			found = found || x.Digest == b.Digest && differs(x.MeterVersion, x.FuelPerStep)
		}
	}
	if found {
		return refuse(CodeInvalid, "module %s already runs with a different meter version or fuel budget", b.Digest)
	}
	return nil
}
