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
		twin := slices.ContainsFunc(modes[:i], func(x Mode) bool { return x.Name == m.Name || x.ID == m.ID })
		if !validName(m.Name) || m.CostX100 == 0 || twin {
			return refuse(CodeInvalid, "mode %d needs a name and an id of its own, and a cost", i)
		}
	}
	return nil
}

// Build is one version of a game as a shard runs it.
type Build struct {
	Version string
	Digest  Hash
	Modes   []Mode
	// MeterVersion and FuelPerStep are what its steps are held to: which steps
	// end as exhausted, and so what a replay gives, depends on both. Zero leaves
	// them to the node, as version 1 did.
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

// game is what a shard runs under a name. Two switches must both be on for new
// rounds: the registry's (Enabled of the release) and the operator's.
type game struct {
	// release is the last order of the registry; with RegistrySeq 0 it stands
	// for a Catalogue entry.
	release Release
	// halted is the operator's switch, set by a Catalogue entry. No release
	// moves it.
	halted bool
}

// pin is the build of open rounds.
type pin struct {
	rounds int
	meter  uint16
	fuel   uint64
}

// ShareAll is a canary's share that takes all wallets.
const ShareAll = 10_000

// InCanary says whether a wallet plays a canary of the given share. It depends
// on nothing but its arguments, so that a wallet stays with its build while the
// share stands, and one that is in stays in while the share grows.
func InCanary(wallet ID, game string, canary Hash, shareX10000 uint32) bool {
	b := append(make([]byte, 0, 128), domainCanary)
	b = append(b, wallet[:]...)
	b = append(b, canary[:]...)
	sum := sha256.Sum256(append(b, game...))
	// 2^64 mod 10,000 favours some residues by less than 10^-15.
	return binary.BigEndian.Uint64(sum[:8])%ShareAll < uint64(shareX10000)
}

// buildFor chooses what a wallet's next round of a game runs on, nil where it
// may not open one. A canary out of play falls back to the live build.
func (s *Shard) buildFor(wallet ID, g *game) *Build {
	r := &g.release
	if g.halted || !r.Enabled {
		return nil
	}
	if r.Canary != nil && s.fit(r.Canary) && InCanary(wallet, r.Game, r.Canary.Digest, r.CanaryShareX10000) {
		return r.Canary
	}
	if s.fit(&r.Live) {
		return &r.Live
	}
	return nil
}

// closedTo says why a wallet that buildFor has nothing for opens no round.
func (s *Shard) closedTo(g *game) error {
	if r := &g.release; s.playable(g) {
		return refuse(CodeGameDisabled, "game %q is in canary for %d.%02d %% of the wallets, and this one is not among them", r.Game, r.CanaryShareX10000/100, r.CanaryShareX10000%100)
	}
	return refuse(CodeGameDisabled, "game %q takes no new rounds", g.release.Game)
}

// fit says whether a build is there and not quarantined.
func (s *Shard) fit(b *Build) bool {
	_, held := s.quarantined[b.Digest]
	return !b.Digest.IsZero() && !held
}

// playable says whether a game takes new rounds of any wallet.
func (s *Shard) playable(g *game) bool {
	r := &g.release
	return !g.halted && r.Enabled && (s.fit(&r.Live) || r.Canary != nil && r.CanaryShareX10000 > 0 && s.fit(r.Canary))
}
