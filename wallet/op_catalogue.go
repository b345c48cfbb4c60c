package wallet

// Catalogue sets what this shard runs under a game's name. It is part of the
// shard, so that no retry can meet another module than its first attempt.
type Catalogue struct {
	Meta
	Game          string
	Version       string
	Digest        Hash
	Enabled       bool
	Modes         []Mode
	MinStakeMinor int64
	MaxStakeMinor int64
	// StakeLimits go before those two; they need version 5.
	StakeLimits []StakeLimit
}

// Kind implements Op.
func (*Catalogue) Kind() Kind { return KindCatalogue }

func (o *Catalogue) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Game)
	w.string(o.Version)
	w.hash(o.Digest)
	w.bool(o.Enabled)
	encodeModes(w, o.Modes)
	w.int(o.MinStakeMinor)
	w.int(o.MaxStakeMinor)
	encodeStakeLimits(w, o.StakeLimits)
}

func (o *Catalogue) decode(r *reader) {
	o.Meta.decode(r)
	o.Game, o.Version, o.Digest, o.Enabled = r.string(), r.string(), r.hash(), r.bool()
	o.Modes = decodeModes(r)
	o.MinStakeMinor, o.MaxStakeMinor = r.int(), r.int()
	o.StakeLimits = decodeStakeLimits(r)
}

func (o *Catalogue) fieldsVersion() uint8 { return versionIf(len(o.StakeLimits) != 0, versionFair) }

// apply sets a game outside the registry, or moves the operator's switch of
// one that the registry governs.
func (o *Catalogue) apply(s *Shard) (*Result, error) {
	if !validName(o.Game) || o.Digest.IsZero() || len(o.Version) > maxNameBytes {
		return nil, refuse(CodeInvalid, "a catalogue entry needs a game, a digest and stake limits from 1")
	}
	if err := s.checkLimits(o.MinStakeMinor, o.MaxStakeMinor, o.StakeLimits); err != nil {
		return nil, err
	}
	if err := checkModes(o.Modes); err != nil {
		return nil, err
	}
	held := s.games[o.Game]
	governed := held != nil && held.release.RegistrySeq != 0
	if governed && !held.release.runs(o.Digest) {
		return nil, refuse(CodeStaleRelease, "the registry of releases decides which build of %q runs", o.Game)
	}
	if _, quarantined := s.quarantined[o.Digest]; quarantined && o.Enabled {
		if o.Reason == "" {
			return nil, refuse(CodeGameDisabled, "the module is quarantined: enabling it again needs a reason")
		}
		delete(s.quarantined, o.Digest)
	}
	if governed {
		held.halted = !o.Enabled
	} else {
		s.games[o.Game] = gameOf(o)
	}
	return &Result{Game: o.Game, Digest: o.Digest}, nil
}

func gameOf(o *Catalogue) *game {
	return &game{halted: !o.Enabled, release: Release{
		Meta: o.Meta, Game: o.Game, Enabled: true, Live: Build{Version: o.Version, Digest: o.Digest, Modes: o.Modes},
		MinStakeMinor: o.MinStakeMinor, MaxStakeMinor: o.MaxStakeMinor, StakeLimits: o.StakeLimits,
	}}
}

// catalogue gives the entry a game would have been set by; Enabled is left out.
func (g *game) catalogue() *Catalogue {
	r, b := &g.release, &g.release.Live
	if b.Digest.IsZero() && r.Canary != nil {
		b = r.Canary
	}
	return &Catalogue{
		Meta: r.Meta, Game: r.Game, Version: b.Version, Digest: b.Digest, Modes: b.Modes,
		MinStakeMinor: r.MinStakeMinor, MaxStakeMinor: r.MaxStakeMinor, StakeLimits: r.StakeLimits,
	}
}
