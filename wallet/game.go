package wallet

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

// Mode is one way to bet on a game.
type Mode struct {
	ID   uint32
	Name string
	// CostX100 is the cost of a round in hundredths of the stake.
	CostX100 uint32
	// MaxWinX bounds a round's win, in multiples of the stake.
	MaxWinX uint64
}

func encodeModes(w *writer, modes []Mode) {
	w.uint(uint64(len(modes)))
	for _, m := range modes {
		w.uint(uint64(m.ID))
		w.string(m.Name)
		w.uint(uint64(m.CostX100))
		w.uint(m.MaxWinX)
	}
}

func decodeModes(r *reader) (modes []Mode) {
	for range r.items() {
		modes = append(modes, Mode{ID: r.uint32(), Name: r.string(), CostX100: r.uint32(), MaxWinX: r.uint()})
	}
	return modes
}

func checkModes(modes []Mode) error {
	if len(modes) == 0 || len(modes) > maxModes {
		return refuse(CodeInvalid, "a catalogue entry needs 1 to %d modes", maxModes)
	}
	for i, m := range modes {
		duplicate := slices.ContainsFunc(modes[:i], func(x Mode) bool { return x.Name == m.Name || x.ID == m.ID })
		if !validName(m.Name) || m.CostX100 == 0 || duplicate {
			return refuse(CodeInvalid, "mode %d needs a unique name, a unique id and a cost", i)
		}
	}
	return nil
}

// Build is one version of a game as a shard runs it.
type Build struct {
	Version string
	Digest  Hash
	Modes   []Mode
	// MeterVersion and FuelPerStep set the fuel budget of each step. They determine
	// which steps run out of fuel, so a replay needs the same values. If they are
	// zero, the node uses its defaults, as in version 1.
	MeterVersion uint16
	FuelPerStep  uint64
}

func (b *Build) encode(w *writer) {
	w.string(b.Version)
	w.hash(b.Digest)
	encodeModes(w, b.Modes)
	w.uint(uint64(b.MeterVersion))
	w.uint(b.FuelPerStep)
}

func (b *Build) decode(r *reader) {
	b.Version, b.Digest, b.Modes = r.string(), r.hash(), decodeModes(r)
	b.MeterVersion, b.FuelPerStep = r.uint16(), r.uint()
}

func (b *Build) mode(name string) (Mode, bool) {
	for _, m := range b.Modes {
		if m.Name == name {
			return m, true
		}
	}
	return Mode{}, false
}

// game is a shard's configuration for one game. New rounds can start only if the
// registry has enabled the release and the operator has not halted the game.
type game struct {
	// release is the latest release from the registry. If its RegistrySeq is 0, it was
	// converted from a Catalogue operation.
	release Release
	// halted is set by the operator through a Catalogue operation. Releases do not
	// change it.
	halted bool
	// haltedBy is zero unless the game is halted, and the halt's reason is known.
	haltedBy Meta
}

// A pin counts the open rounds that use a module, and records their highest meter
// version and fuel budget.
type pin struct {
	rounds int
	meter  uint16
	fuel   uint64
}

// ShareAll is the canary share that includes every wallet.
const ShareAll = 10_000

// InCanary reports whether a wallet plays the canary build at the given share. It is a
// pure function, so a wallet keeps its build while the share is unchanged, and stays
// in the canary when the share grows.
func InCanary(wallet ID, game string, canary Hash, shareX10000 uint32) bool {
	b := append(make([]byte, 0, 128), domainCanary)
	b = append(b, wallet[:]...)
	b = append(b, canary[:]...)
	sum := sha256.Sum256(append(b, game...))
	// The modulo bias is less than 10^-15.
	return binary.BigEndian.Uint64(sum[:8])%ShareAll < uint64(shareX10000)
}

// buildFor returns the build for a wallet's next round, or nil if the wallet may not
// start one. If the canary is quarantined, its wallets fall back to the live build.
// A pin has no fallback.
func (s *Shard) buildFor(a *account, g *game) *Build {
	r := &g.release
	if g.halted || !r.Enabled {
		return nil
	}
	if version := s.operators[a.operator].PinnedVersion(r.Game); version != "" {
		if b := r.pinnable(version); b != nil && s.usable(b) {
			return b
		}
		return nil
	}
	if r.Canary != nil && s.usable(r.Canary) && InCanary(a.id, r.Game, r.Canary.Digest, r.CanaryShareX10000) {
		return r.Canary
	}
	if s.usable(&r.Live) {
		return &r.Live
	}
	return nil
}

// disabledError returns the refusal for a wallet for which buildFor returned nil.
func (s *Shard) disabledError(a *account, g *game) error {
	if version := s.operators[a.operator].PinnedVersion(g.release.Game); version != "" {
		return refuse(CodeGameDisabled, "the operator's catalogue pins game %q to version %s, which takes no new rounds", g.release.Game, version)
	}
	if r := &g.release; s.playable(g) {
		return refuse(CodeGameDisabled, "game %q is in canary for %d.%02d %% of the wallets, and this one is not among them", r.Game, r.CanaryShareX10000/100, r.CanaryShareX10000%100)
	}
	return refuse(CodeGameDisabled, "game %q takes no new rounds", g.release.Game)
}

// usable reports whether a build exists and is not quarantined.
func (s *Shard) usable(b *Build) bool {
	_, held := s.quarantined[b.Digest]
	return !b.Digest.IsZero() && !held
}

// playable reports whether the game accepts new rounds from at least some wallets.
func (s *Shard) playable(g *game) bool {
	r := &g.release
	return !g.halted && r.Enabled && (s.usable(&r.Live) || r.Canary != nil && r.CanaryShareX10000 > 0 && s.usable(r.Canary))
}
