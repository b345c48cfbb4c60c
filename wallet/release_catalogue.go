package wallet

// Catalogue sets the module that this shard runs for a game. The choice is replicated
// with the shard, so that a retry cannot run a different module than the first attempt
// did.
type Catalogue struct {
	Meta
	Game          string
	Version       string
	Digest        Hash
	Enabled       bool
	Modes         []Mode
	MinStakeMinor int64
	MaxStakeMinor int64
	// StakeLimits override MinStakeMinor and MaxStakeMinor. They require version 5.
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

func (o *Catalogue) fieldsVersion() uint8 { return versionFairIf(len(o.StakeLimits) != 0) }

// apply configures the game. If the registry manages the game, it keeps the builds and
// only halts or resumes the game.
func (o *Catalogue) apply(s *Shard) (*Result, error) {
	if !validName(o.Game) || o.Digest.IsZero() || len(o.Version) > maxNameBytes {
		return nil, refuse(CodeInvalid, "a catalogue entry needs a valid game name, version and digest")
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
		return nil, refuse(CodeStaleRelease, "the release registry decides which build of %q runs", o.Game)
	}
	if _, quarantined := s.quarantined[o.Digest]; quarantined && o.Enabled {
		if o.Reason == "" {
			return nil, refuse(CodeGameDisabled, "the module is quarantined: enabling it again needs a reason")
		}
		delete(s.quarantined, o.Digest)
	}
	if governed && o.Enabled && o.Reason != "" {
		for _, b := range s.heldBack(&held.release) {
			delete(s.quarantined, b.Digest)
		}
	}
	if governed {
		held.halted = !o.Enabled
	} else {
		s.games[o.Game] = gameOf(o)
	}
	s.games[o.Game].haltedBy = o.haltToKeep(s)
	return &Result{Game: o.Game, Digest: o.Digest}, nil
}

func gameOf(o *Catalogue) *game {
	return &game{halted: !o.Enabled, release: Release{
		Meta: o.Meta, Game: o.Game, Enabled: true, Live: Build{Version: o.Version, Digest: o.Digest, Modes: o.Modes},
		MinStakeMinor: o.MinStakeMinor, MaxStakeMinor: o.MaxStakeMinor, StakeLimits: o.StakeLimits,
	}}
}

// catalogue converts the game to a Catalogue operation. It does not set Enabled.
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
