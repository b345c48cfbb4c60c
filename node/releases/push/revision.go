package push

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/gamerules"
)

// revises reports whether this push would be a revision of r, which may be nil. The release's own
// files are a revision too while players get others.
func (p *pushed) revises(r *registry.Release) bool {
	return r != nil && r.Revisable() && blobs.Digest(r.Module) == p.module && (!p.sameFiles(r) || !p.sameFiles(r.InForce()))
}

// revise records the admitted files as a revision of a release, and returns that revision.
func (p *pushed) revise(ctx context.Context, release *registry.Release, job Job) (*registry.Release, error) {
	var open []string
	var payTable *registry.PayTableFindings
	var err error
	p.withProgress(ctx, "revision", func(ctx context.Context, _ func(string, uint64, uint64)) {
		if open, err = p.compareWith(ctx, release); err == nil {
			payTable, err = p.comparePayTable(ctx, job)
		}
	})
	if err != nil {
		return nil, err
	}
	if payTable != nil && len(payTable.Open) > 0 {
		// An open point needs review under any rules. Reviews find the other points again if they are cut.
		open = slices.Insert(open, 0, payTable.Open[0])
		open = open[:min(len(open), registry.MaxOpenPoints)]
	}
	revise := &registry.Revise{
		Game: release.Game, Version: release.Version, Module: release.Module, KeyID: p.verified.KeyID,
		Envelope: registry.Digest(p.envelope), ParSheet: registry.Digest(p.sheet), FrontEnd: registry.Digest(p.frontEnd), Open: open,
		Against: release.InForce().Version,
	}
	if p.s.cfg.Registry.State().RecordsPayTables() {
		revise.PayTable = payTable
	}
	_, err = p.s.cfg.Registry.Submit(ctx, registry.Op{Actor: p.caller.Holder, Person: p.req.GetPerson(), Revise: revise})
	// If the revision exists, another node has just recorded the same push.
	if refusal, refused := errors.AsType[*registry.Refusal](err); err != nil && (!refused || refusal.Code != registry.CodeVersionExists) {
		return nil, registryError(err)
	}
	if revision := p.awaitKnown(ctx); revision != nil {
		return revision, nil
	}
	return nil, registryError(errors.New("the recorded revision has not replicated to this node yet"))
}

// compareWith refuses a PAR sheet that the release's report does not cover. Otherwise it returns
// the open points: how the push differs from what players get now, beyond wording and artwork.
func (p *pushed) compareWith(ctx context.Context, release *registry.Release) (open []string, err error) {
	inForce, sheets := release.InForce(), p.s.sheets()
	checked, _, checkedErr := sheets.Read(ctx, release.ParSheet)
	_, approved, approvedErr := sheets.Read(ctx, inForce.ParSheet)
	sheet, revised, err := sheets.Read(ctx, registry.Digest(p.sheet))
	if err = cmp.Or(checkedErr, approvedErr, err); err != nil {
		return nil, api.Refuse("blob_unavailable", "this node cannot read the PAR sheets of %s %s: %w", release.Game, release.Version, opaque{err})
	}
	if !reflect.DeepEqual(checked, sheet) {
		return nil, api.RefuseWithHint("version_exists", "To change only the front end or the rules, push the PAR sheet that was checked. Otherwise raise the version in the manifest.",
			"version %s of game %s already exists (%s), and its PAR sheet differs in more than the rules", release.Version, release.Game, release.Phase)
	}
	return review.OpenPoints(inForce, registry.Digest(p.frontEnd), gamerules.Compare(approved, revised)), nil
}

func (s *Service) sheets() review.Sheets {
	return review.Sheets{Blobs: s.cfg.Blobs, Fetch: s.cfg.Fetch, Log: s.cfg.Logger}
}
