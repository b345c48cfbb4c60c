package registry

import "github.com/edgereel/edgereel/internal/cluster/capacity"

// Measure records the use of the limits that Apply enforces.
func (s *State) Measure(usage capacity.Usage) {
	keys := usage.Of(capacity.StudioKeys, maxKeys)
	for _, st := range s.Studios() {
		keys("studio "+st.Name, int64(len(st.Keys)))
	}
	steps, revisions := usage.Of(capacity.ReleaseSteps, maxSteps), usage.Of(capacity.ReleaseRevisions, maxRevisions)
	for _, r := range s.Releases("") {
		if r.Phase == Approved || r.Phase == Canary || r.Phase == Live {
			name := "release " + r.Game + "@" + r.Version
			steps(name, int64(len(r.History)))
			revisions(name, int64(len(r.Revisions)))
		}
	}
}
