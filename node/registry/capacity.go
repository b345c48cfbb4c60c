package registry

import (
	"github.com/edgereel/edgereel/node/telemetry/capacity"
	"github.com/edgereel/edgereel/wallet"
)

// Measure records the use of the limits that Apply enforces.
func (s *State) Measure(usage capacity.Usage) {
	keys := usage.Of(capacity.StudioKeys, maxKeys)
	games, records := usage.Of(capacity.StudioGames, maxStudioGames), usage.Of(capacity.StudioReleases, maxStudioBytes)
	for _, st := range s.Studios() {
		name, used := "studio "+st.Name, s.roomOf(st.Name)
		keys(name, int64(len(st.Keys)))
		games(name, int64(used.games))
		records(name, int64(used.bytes))
	}
	versions := usage.Of(capacity.GameVersions, maxReleases)
	for _, g := range s.Games() {
		versions("game "+g.ID, int64(len(g.Releases)))
	}
	s.measureOperators(usage)
	steps, revisions := usage.Of(capacity.ReleaseSteps, maxSteps), usage.Of(capacity.ReleaseRevisions, maxRevisions)
	for _, r := range s.Releases("") {
		if r.Phase == Approved || r.Phase == Canary || r.Phase == Live {
			name := "release " + r.Game + "@" + r.Version
			steps(name, int64(len(r.History)))
			revisions(name, int64(len(r.Revisions)))
		}
	}
}

func (s *State) measureOperators(usage capacity.Usage) {
	offered, settings := usage.Of(capacity.BrandGames, wallet.MaxOfferedGames), usage.Of(capacity.BrandSettings, wallet.MaxSettingsBytes)
	for _, o := range s.operatorBytes {
		settings("brand "+o.name, int64(o.value)) // this includes the reason of the last change
		if catalogue := s.operators[o.name].Settings.Catalogue; catalogue != nil {
			offered("brand "+o.name, int64(len(catalogue.Games)))
		}
	}
	files, sizes := usage.Of(capacity.BrandLanguages, maxOperatorLanguages), usage.Of(capacity.BrandLanguageBytes, maxOperatorLanguageBytes)
	for operator, byTag := range s.languages.ByOperator {
		size := 0
		for _, digest := range byTag {
			size += len(s.languages.Packed[digest])
		}
		files("brand "+operator, int64(len(byTag)))
		sizes("brand "+operator, int64(size))
	}
}
