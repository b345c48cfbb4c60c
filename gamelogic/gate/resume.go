package gate

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/gamelogic/internal/paths"
)

// stateVersion must change whenever savedState or the way in which rounds are played and
// scheduled changes, so that older checkpoints are ignored, unless resume discards the affected part.
const stateVersion = 5

// savedState is the content of a checkpoint. The stages before enumeration take seconds
// and are simply repeated.
type savedState struct {
	Spent, Budget time.Duration
	Modes         []savedMode
	BooksValid    bool
	Paths         *paths.Sample // nil for a table, and up to v0.7.0
	Unrecorded    bool
}

// savedMode holds the results of a mode that are expensive to compute.
type savedMode struct {
	Enumerations []*enumeration // parallel to checker.exactStakes
	Levels       *levels        // nil until the steps have been replayed at other stakes
	Simulation   simulation
	Comparison   *comparison // nil unless strategies are compared
}

// checksum covers a state and everything that it depends on.
func (c *checker) checksum(state []byte) []byte {
	h := sha256.New()
	fmt.Fprintf(h, "%d %s %s %d %+v\n", stateVersion, c.r.ModuleDigest, c.r.PARDigest, c.r.Meter, c.r.Asked)
	h.Write(state)
	return h.Sum(nil)
}

func (c *checker) checkpoint() {
	if c.cfg.Checkpoint == nil || len(c.modes) == 0 || c.cfg.Table.Err() != nil {
		return
	}
	state := savedState{Spent: c.spent(), Budget: c.cfg.Budget, BooksValid: c.booksValid, Paths: c.paths, Unrecorded: c.unrecorded}
	if c.paths != nil {
		c.paths.Trim()
	}
	for _, s := range c.modes {
		state.Modes = append(state.Modes, s.savedMode)
	}
	// Encoding fails only for a statistic that is not finite. The previous checkpoint
	// then remains valid.
	if raw, err := json.Marshal(state); err == nil {
		c.cfg.Checkpoint(append(c.checksum(raw), raw...))
	}
}

// saved decodes Config.Resume, and reports whether it belongs to this check.
func (c *checker) saved() (state savedState, ok bool) {
	if len(c.cfg.Resume) < sha256.Size {
		return state, false
	}
	sum, raw := c.cfg.Resume[:sha256.Size], c.cfg.Resume[sha256.Size:]
	ok = bytes.Equal(sum, c.checksum(raw)) && json.Unmarshal(raw, &state) == nil
	return state, ok
}

// resume loads Config.Resume if it belongs to this check.
func (c *checker) resume() {
	state, ok := c.saved()
	if !ok || len(state.Modes) != len(c.modes) {
		return
	}
	for i, s := range c.modes {
		s.savedMode = state.Modes[i]
		// With another budget, retry an enumeration that was abandoned. The simulation
		// depends on the result of the first one, so it may have to restart too.
		if last := len(s.Enumerations) - 1; last >= 0 && s.Enumerations[last].OverBudget && state.Budget != c.cfg.Budget {
			if s.Enumerations = s.Enumerations[:last]; last == 0 {
				s.savedMode = savedMode{}
			}
		}
		// Levels decides at which stakes the strategies are bounded. A release that does not save it
		// has averaged their gains over stakes, which can show a fault but not rule one out.
		if x := s.Comparison; x != nil && !x.Wrong && s.Levels == nil && c.replaysLevels() {
			s.Comparison = &comparison{}
		}
	}
	if c.unrecorded = state.Unrecorded || state.Paths == nil; state.Paths != nil {
		c.paths.Merge(state.Paths)
	}
	c.clockZero = c.cfg.CPUTime() - state.Spent
	c.published = state.Spent
}
