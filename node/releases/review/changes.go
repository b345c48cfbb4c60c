package review

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/gamerules"
)

// fetchTimeout limits how long a review waits for PAR sheets that this node lacks.
const fetchTimeout = 3 * time.Second

// Sheets reads the PAR sheets of releases and revisions, which contain their rules.
type Sheets struct {
	Blobs *blobs.Store
	// Fetch, if set, downloads a missing sheet from another node.
	Fetch func(context.Context, blobs.Digest) error
	Log   *slog.Logger
}

// Read splits a PAR sheet into its rules, which may be nil, and the rest, without its formatting.
func (s Sheets) Read(ctx context.Context, file registry.Digest) (sheet *gate.PAR, rules *gamerules.Rules, err error) {
	digest := blobs.Digest(file)
	text, err := s.Blobs.Read(digest)
	if err != nil && s.Fetch != nil {
		if err = s.Fetch(ctx, digest); err == nil {
			text, err = s.Blobs.Read(digest)
		}
	}
	if err == nil {
		sheet, err = gate.ParsePAR(text)
	}
	if err == nil && len(sheet.Rules) > 0 {
		rules, err = gamerules.Decode(sheet.Rules)
	}
	if err != nil {
		return nil, nil, err
	}
	sheet.Rules = nil
	sheet.Design, err = json.Marshal(sheet.Design) // removes white space
	return sheet, rules, err
}

// AddChanges adds to the review of a release or revision how its rules differ from those that it
// replaces. They are compared on every call, so the registry stores no text and the result is current.
// It also warns if their pay table has not been compared with the module.
func (s Sheets) AddChanges(ctx context.Context, state *registry.State, r *registry.Release, m *edgereelv1.ReleaseReview) {
	if r.Phase == registry.Rejected { // nodes delete rejected files
		return
	}
	s.warnIfNotCompared(ctx, r, m)
	before := predecessor(state, r)
	if before == nil {
		return
	}
	rules, err := s.compare(ctx, before.ParSheet, r.InForce().ParSheet)
	if err != nil {
		s.Log.DebugContext(ctx, "cannot compare the rules of a release", "game", r.Game, "version", r.Version, "error", err)
		m.Warnings = append(m.Warnings, fmt.Sprintf("this node cannot read the rules, so the changes from %s are unknown", before.Version))
		return
	}
	m.ComparedWith = before.Version
	for _, c := range rules.Changes {
		m.Changes = append(m.Changes, &edgereelv1.RulesChange{Language: c.Language, Path: c.Path, OldText: c.Old, NewText: c.New, Material: c.Material()})
	}
	if r.Revises() == "" {
		if rules.Incomplete {
			m.Warnings = append(m.Warnings, gamerules.TooManyChanges)
		}
		return
	}
	open := OpenPoints(before, r.FrontEnd, rules)
	if comparison := state.NewComparison(r); !comparison.IsZero() {
		m.NewComparison = comparison.String()
		open = slices.Insert(open, 0, fmt.Sprintf("the revision was compared with %s, but players now get %s", state.ComparedWith(r).Version, before.Version))
	}
	if len(open) > 0 {
		m.Open = withMismatches(r, open)
	}
}

func (s Sheets) compare(ctx context.Context, before, after registry.Digest) (*gamerules.Comparison, error) {
	if before == after {
		return &gamerules.Comparison{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	_, old, oldErr := s.Read(ctx, before)
	_, revised, err := s.Read(ctx, after)
	if err = cmp.Or(oldErr, err); err != nil {
		return nil, err
	}
	return gamerules.Compare(old, revised), nil
}

// predecessor returns the source of the files that r would replace, or that a live revision was
// compared with. For a release, it returns nil unless another one is live that is not built in.
func predecessor(state *registry.State, r *registry.Release) *registry.Release {
	switch {
	case r.Revises() != "" && r.Phase == registry.Live:
		return state.ComparedWith(r)
	case r.Revises() != "":
		return state.Release(r.Game, r.Revises()).InForce()
	}
	for _, x := range state.Game(r.Game).Releases {
		if x.Phase == registry.Live && x.Version != r.Version && x.KeyID != "" {
			return x.InForce()
		}
	}
	return nil
}
