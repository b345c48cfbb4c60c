package wallet

import "slices"

// Release sets what this shard runs under a game's name, by order of the
// registry of releases. It needs version 2.
type Release struct {
	Meta
	Game string
	// RegistrySeq is the registry's sequence the order was read at: one that is
	// older than the last one taken is refused.
	RegistrySeq uint64
	Enabled     bool
	// Live is the build of most wallets; without a digest there is none.
	Live Build
	// Canary is the build of a share of the wallets, in ten-thousandths; nil for
	// none.
	Canary            *Build
	CanaryShareX10000 uint32
	MinStakeMinor     int64
	MaxStakeMinor     int64
	// StakeLimits go before those two; they need version 5.
	StakeLimits []StakeLimit
}

// Kind implements Op.
func (*Release) Kind() Kind { return KindRelease }

func (o *Release) encode(w *writer) { o.encodeOrder(w); encodeStakeLimits(w, o.StakeLimits) }

func (o *Release) decode(r *reader) { o.decodeOrder(r); o.StakeLimits = decodeStakeLimits(r) }

// encodeOrder writes what releases had from the first.
func (o *Release) encodeOrder(w *writer) {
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

func (o *Release) decodeOrder(r *reader) {
	o.Meta.decode(r)
	o.Game, o.RegistrySeq, o.Enabled = r.string(), r.uint(), r.bool()
	o.Live.decode(r)
	if r.bool() {
		o.Canary = &Build{}
		o.Canary.decode(r)
	}
	o.CanaryShareX10000, o.MinStakeMinor, o.MaxStakeMinor = r.uint32(), r.int(), r.int()
}

func (o *Release) fieldsVersion() uint8 { return versionIf(len(o.StakeLimits) != 0, versionFair) }

// apply takes an order of the registry. It lifts no quarantine and moves no
// operator's switch, and open rounds go on with their own build.
func (o *Release) apply(s *Shard) (*Result, error) {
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
			return nil, refuse(CodeStaleRelease, "the shard follows sequence %d of the registry, this is %d", old.RegistrySeq, o.RegistrySeq)
		case o.RegistrySeq > old.RegistrySeq:
		case !old.sameBuilds(o) && !s.raises(old, o):
			return nil, refuse(CodeStaleRelease, "sequence %d of the registry said otherwise before", o.RegistrySeq)
		case old.sameBuilds(o) && old.sameLimits(o):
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
	}
	s.games[o.Game] = next
	if o.Canary != nil && s.version >= versionFair && !(held != nil && held.release.Canary != nil && held.release.Canary.Digest == o.Canary.Digest) {
		// A canary is judged by what comes after its beginning.
		s.forgetTallies(o.Canary.Digest)
	}
	return &Result{Game: o.Game, Digest: o.Live.Digest}, nil
}

func (o *Release) check() error {
	switch {
	case !validName(o.Game) || o.RegistrySeq == 0:
		return refuse(CodeInvalid, "a release needs a game and the registry's sequence")
	case o.Canary == nil && o.CanaryShareX10000 != 0 || o.CanaryShareX10000 > ShareAll:
		return refuse(CodeInvalid, "a share of 0 to %d belongs to a canary", ShareAll)
	case o.Canary != nil && o.Canary.Digest == o.Live.Digest:
		return refuse(CodeInvalid, "the canary is the live build")
	case o.Live.Digest.IsZero() && (o.Live.Version != "" || len(o.Live.Modes) != 0 || o.Live.MeterVersion != 0 || o.Live.FuelPerStep != 0):
		return refuse(CodeInvalid, "the live build has no digest")
	case o.Live.Digest.IsZero() && o.Canary == nil && o.Enabled:
		return refuse(CodeInvalid, "an enabled game needs a build")
	}
	for _, b := range o.builds() {
		if b.Digest.IsZero() || !validName(b.Version) {
			return refuse(CodeInvalid, "a build needs a digest and a version")
		}
		if err := checkModes(b.Modes); err != nil {
			return err
		}
	}
	return nil
}

// builds are those a release names.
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

func (o *Release) runs(digest Hash) bool {
	return slices.ContainsFunc(o.builds(), func(b *Build) bool { return b.Digest == digest })
}

func (o *Release) sameLimits(p *Release) bool {
	return o.MinStakeMinor == p.MinStakeMinor && o.MaxStakeMinor == p.MaxStakeMinor && slices.Equal(o.StakeLimits, p.StakeLimits)
}

// sameBuilds says whether two releases give the same rounds to the same wallets.
func (o *Release) sameBuilds(p *Release) bool {
	return o.Enabled == p.Enabled && o.CanaryShareX10000 == p.CanaryShareX10000 &&
		o.Live.equal(&p.Live) && (o.Canary == nil) == (p.Canary == nil) && (o.Canary == nil || o.Canary.equal(p.Canary))
}

func (b *Build) equal(c *Build) bool {
	return b.Version == c.Version && b.Digest == c.Digest && b.MeterVersion == c.MeterVersion && b.FuelPerStep == c.FuelPerStep &&
		slices.Equal(b.Modes, c.Modes)
}

// raises says whether a release differs from the one before only in later meters: nodes
// of a new build hold the same modules to theirs.
func (s *Shard) raises(old, o *Release) bool {
	if s.version < versionFair || (old.Canary == nil) != (o.Canary == nil) {
		return false
	}
	as := *o
	as.Live = o.Live.under(&old.Live)
	if o.Canary != nil {
		canary := o.Canary.under(old.Canary)
		as.Canary = &canary
	}
	return old.sameBuilds(&as)
}

// under gives a build with the budget of an earlier meter.
func (b *Build) under(old *Build) Build {
	same := *b
	if b.MeterVersion > old.MeterVersion {
		same.MeterVersion, same.FuelPerStep = old.MeterVersion, old.FuelPerStep
	}
	return same
}

// checkBudget refuses another meter or fuel for a module this shard runs: up to version
// 4 steps evaluated under either would be taken, and a replay could not tell which. From
// then on the basis of a round's first step says it. What pins know of rounds that ended
// is not in a snapshot, which is why nothing else may follow from them.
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
		return refuse(CodeInvalid, "module %s runs here with another meter or fuel", b.Digest)
	}
	return nil
}
