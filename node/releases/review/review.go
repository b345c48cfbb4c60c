// Package review turns the report of a release check into the registry's verdict, and into
// the summary that an approver reads. It also finds a release's best play in the report, and
// whether its draws must stay secret.
package review

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

// maxEarlier limits the earlier pushes that a review lists.
const maxEarlier = 20

// Read returns a release's report from the local store.
func Read(store *blobs.Store, r *registry.Release) (*gate.Report, error) {
	text, err := store.Read(blobs.Digest(r.Report))
	if err != nil {
		return nil, err
	}
	return gate.ParseReport(text)
}

// Of returns the review of a release of the game g.
func Of(g *registry.Game, r *registry.Release, report *gate.Report) *edgereelv1.ReleaseReview {
	m := &edgereelv1.ReleaseReview{Summary: report.Summary(), Earlier: earlier(g, r)}
	for i := range report.Modes {
		m.Shown = append(m.Shown, shown(&report.Modes[i]))
		m.Shown = append(m.Shown, strategies(report, &report.Modes[i])...)
	}
	for _, c := range report.Checks {
		switch c.Verdict {
		case gate.Unproved:
			m.Open = append(m.Open, sentence(c))
		case gate.Warn:
			m.Warnings = append(m.Warnings, sentence(c))
		default:
			if c.IsOfPayTable() {
				m.Shown = append(m.Shown, sentence(c))
			}
		}
	}
	usual, _ := strconv.ParseFloat(gate.DefaultMarginRTP, 64)
	if margin, _ := strconv.ParseFloat(report.Asked.MarginRTP, 64); margin > usual {
		m.Warnings = append(m.Warnings, fmt.Sprintf("the RTP margin is wider than the default of %s, at which the check takes longer and may have another result", gate.DefaultMarginRTP))
	}
	return m
}

func shown(m *gate.Mode) string {
	text := fmt.Sprintf("mode %s declares an RTP of %s", m.Mode, m.Declared.RTP)
	switch s := m.Simulated; {
	case m.Exact != nil && m.Exact.Countable:
		return fmt.Sprintf("%s; enumeration gives %.6f", text, m.Exact.RTP)
	case s != nil:
		return fmt.Sprintf("%s; %d rounds give %.4f, with a 99.9%% confidence interval of %.4f to %.4f", text, s.Rounds, s.RTP, s.RTPCI999[0], s.RTPCI999[1])
	}
	return text + ", which was not measured"
}

// strategies returns the range of a mode's RTP over the player's strategies, and how it is known.
// A range that is in doubt appears among the open points instead.
func strategies(report *gate.Report, m *gate.Mode) (lines []string) {
	if proved := m.ProvedRange(); proved != "" {
		lines = append(lines, proved)
	}
	for _, c := range report.Checks {
		if c.Name == "strategies" && c.Mode == m.Mode && c.Verdict == gate.Pass {
			lines = append(lines, c.Detail)
		}
	}
	return lines
}

// earlier lists the game's other pushes that did not pass. It includes other versions and
// checks that were replaced before their verdict, because a trivial change to a module gets
// it a new seed.
func earlier(g *registry.Game, current *registry.Release) []string {
	type push struct {
		version string
		registry.Step
	}
	var pushes []push
	for _, r := range g.Releases {
		end := len(r.History)
		for i, step := range r.History {
			if r.Version == current.Version && step.Phase == registry.Draft {
				end = i
			}
		}
		for i, step := range r.History[:end] {
			switch {
			case step.Phase == registry.Draft && i+1 < len(r.History) && r.History[i+1].Phase == registry.Draft:
				step.Reason = "replaced before its check finished"
			case step.Phase != registry.Rejected && step.Phase != registry.NeedsReview:
				continue
			}
			pushes = append(pushes, push{r.Version, step})
		}
	}
	slices.SortStableFunc(pushes, func(a, b push) int { return cmp.Compare(a.AtMS, b.AtMS) })
	var list []string
	for i, p := range slices.Backward(pushes) {
		if len(list) == maxEarlier {
			return append(list, fmt.Sprintf("and %d more in the histories of the game's releases", i+1))
		}
		list = append(list, fmt.Sprintf("%s, %s, %s: %s", p.version, time.UnixMilli(p.AtMS).UTC().Format("2006-01-02 15:04Z"), p.Phase, p.Reason))
	}
	return list
}
