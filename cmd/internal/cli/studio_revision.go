package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/timetext"
)

// pageLifetime is how long a launched page can play without being loaded again.
const pageLifetime = 12 * time.Hour

// revisionReport summarizes one revision of a release.
type revisionReport struct {
	Version string `json:"version"` // such as 1.0.0+r2
	State   string `json:"state"`
	Person  string `json:"person"` // who made its last change
	AtMS    int64  `json:"at_ms"`
}

// switchReport is one change of the front end and rules that a release's players get.
type switchReport struct {
	Version string `json:"version"` // a revision, or the release's own version for its original files
	AtMS    int64  `json:"at_ms"`
}

func (r *releaseReport) addRevisions(m *edgereelv1.Release) {
	r.Revises = m.GetRevises()
	for _, x := range m.GetRevisions() {
		last := x.GetLastStep()
		r.Revisions = append(r.Revisions, revisionReport{x.GetVersion(), last.GetState(), last.GetPerson(), last.GetAtMs()})
	}
	for _, s := range m.GetSwitches() {
		r.Switches = append(r.Switches, switchReport{s.GetVersion(), s.GetAtMs()})
	}
}

// printInForce says if players get, or may have had, other files than the ones that are shown. The
// format takes a label and a sentence.
func (r *releaseReport) printInForce(out io.Writer, format string) {
	for _, x := range r.Revisions {
		if x.State == "live" {
			fmt.Fprintf(out, format, "revised", fmt.Sprintf("players now get the front end and rules of %s@%s", r.Game, x.Version))
		}
	}
	for _, version := range r.StillOpen {
		fmt.Fprintf(out, format, "note", fmt.Sprintf("a page that was already open may still have shown %s@%s", r.Game, version))
	}
}

func (r *releaseReport) printRevisions(table io.Writer) {
	if len(r.Revisions) > 0 {
		fmt.Fprintln(table, "\nREVISION\tSTATE\tSINCE\tBY")
	}
	for _, x := range r.Revisions {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", x.Version, x.State, timeOf(x.AtMS), x.Person)
	}
	if len(r.Switches) > 0 {
		fmt.Fprintf(table, "\nFROM\tFRONT END AND RULES\nthe start\t%s\n", r.Version)
	}
	for _, s := range r.Switches {
		fmt.Fprintf(table, "%s\t%s\n", timeOf(s.AtMS), s.Version)
	}
}

// inForceAt returns the version whose front end and rules were in force at a time, and the other
// versions that a page which was already open could still show.
func (r *releaseReport) inForceAt(at time.Time) (version string, stillOpen []string) {
	version = r.Version
	for _, s := range r.Switches {
		age := at.Sub(time.UnixMilli(s.AtMS))
		if age < 0 {
			continue
		}
		if age < pageLifetime && !slices.Contains(stillOpen, version) {
			stillOpen = append(stillOpen, version)
		}
		version = s.Version
	}
	return version, slices.DeleteFunc(stillOpen, func(v string) bool { return v == version })
}

// resolveAt returns the release or the revision that was in force at the time in --at.
func (l *studioRelease) resolveAt(ctx context.Context, s releaseReader, r *releaseReport) (*releaseReport, error) {
	at, err := timetext.Time(l.At, time.Now())
	if err != nil {
		return nil, usage("--at: %s", err)
	}
	if r.Revises != "" {
		return nil, usage("--at selects the revision, so name its release: %s@%s", r.Game, r.Revises)
	}
	version, stillOpen := r.inForceAt(at)
	if version != r.Version {
		found, err := s.Release(ctx, r.Game, version)
		if err != nil {
			return nil, err
		}
		r = newReleaseReport(found.GetRelease(), nil)
	}
	r.StillOpen = stillOpen
	return r, nil
}
