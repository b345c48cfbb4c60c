package registry

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// revisionMark joins a release's version and a revision's number, as in 1.0.0+r2. A node that
	// knows no revisions finds no such version, so it cannot mistake one for its release.
	revisionMark = "+r"

	maxRevisions = 200 // per release
	// maxUnapproved limits the files that a studio can make every voter keep without a check.
	maxUnapproved = 8
)

// MaxOpenPoints limits the open points that a revision records.
const MaxOpenPoints = 8

// Revise records another front end or other rules for a release. The node has verified the
// signature, and that the PAR sheet differs from the checked one only in its rules.
type Revise struct {
	Game     string `json:"game"`
	Version  string `json:"version"`
	Module   Digest `json:"module"`
	KeyID    string `json:"key_id"`
	Envelope Digest `json:"envelope"`
	ParSheet Digest `json:"par_sheet"`
	FrontEnd Digest `json:"front_end,omitzero"`
	// Open has a sentence for each change that the approver must accept explicitly.
	Open []string `json:"open,omitempty"`
	// Against is the version that the node compared the files with. It requires rules 7.
	Against string `json:"against,omitempty"`
	// PayTable requires rules 10. If it has open points, Open must have one too.
	PayTable *PayTableFindings `json:"pay_table,omitempty"`
}

// Switch records that a release's players get another front end and rules from a time on.
type Switch struct {
	// Version is that of a revision, or the release's own for its original files.
	Version string `json:"version"`
	AtMS    int64  `json:"at_ms"`
}

// ReleaseOrRevision is like Release, but also finds a revision by its version.
func (s *State) ReleaseOrRevision(game, version string) *Release {
	base, _, revised := strings.Cut(version, revisionMark)
	r := s.Release(game, base)
	if r == nil || !revised {
		return r
	}
	return r.revisions().Release(version)
}

// ReleasesAndRevisions returns every release, each followed by its revisions.
func (s *State) ReleasesAndRevisions() (all []*Release) {
	all = slices.Grow(all, s.countReleases())
	for _, g := range s.games {
		for _, r := range g.value.Releases {
			all = append(append(all, r), r.Revisions...)
		}
	}
	return all
}

// Revises returns the version of a revision's release. It returns "" for a release.
func (r *Release) Revises() string {
	if base, _, revised := strings.Cut(r.Version, revisionMark); revised {
		return base
	}
	return ""
}

// Revisable reports whether the release is signed, and its module can no longer be replaced.
func (r *Release) Revisable() bool { return r.KeyID != "" && !r.Replaceable() }

// InForce returns the source of the front end and rules that a release's players get: its live
// revision, or else the release itself.
func (r *Release) InForce() *Release {
	if live := r.revisions().in(Live); live != nil {
		return live
	}
	return r
}

func (r *Release) offers(keyID string, parSheet, frontEnd Digest) bool {
	return r.Phase != Rejected && r.KeyID == keyID && r.ParSheet == parSheet && r.FrontEnd == frontEnd
}

// SignedFiles returns the envelope and the files that it covers besides the module.
func (r *Release) SignedFiles() []Digest {
	return slices.DeleteFunc([]Digest{r.Envelope, r.ParSheet, r.FrontEnd}, Digest.IsZero)
}

// revisions returns the revisions as a game of their own, because they replace each other as a
// game's releases do. Nothing stores that game, so no shard hears of a change to it.
func (r *Release) revisions() *Game { return &Game{ID: r.Game, Releases: r.Revisions} }

func (op *Revise) check() *Refusal {
	if op.Envelope.IsZero() || op.ParSheet.IsZero() || len(op.Open) > MaxOpenPoints {
		return invalid("a revision must name its envelope and its PAR sheet, and can have at most %d open points", MaxOpenPoints)
	}
	for _, point := range op.Open {
		if r := checkText("an open point", point, MaxNoteBytes, true); r != nil {
			return r
		}
	}
	return op.PayTable.check()
}

func (e *editing) revise(op *Revise) *Refusal {
	if refusal := e.checkRevision(op); refusal != nil {
		return refusal
	}
	base := e.editRelease(op.Game, op.Version)
	r := &Release{
		Game: base.Game, Version: fmt.Sprint(base.Version, revisionMark, len(base.Revisions)+1), Family: base.Family, Variant: base.Variant,
		Studio: base.Studio, Kind: base.Kind, Module: base.Module, ModuleBytes: base.ModuleBytes, Report: base.Report,
		KeyID: op.KeyID, Pusher: e.op.Person, Envelope: op.Envelope, ParSheet: op.ParSheet, FrontEnd: op.FrontEnd, Open: op.Open, Unproved: len(op.Open) > 0,
		PayTable: op.PayTable,
	}
	if e.recordsComparisons() {
		r.Against = base.InForce().Version
	}
	base.Revisions = append(base.Revisions, r)
	e.step(r, Draft)
	if r.Unproved {
		e.step(r, NeedsReview)
	} else {
		e.step(r, Checked)
	}
	return nil
}

func (e *editing) checkRevision(op *Revise) *Refusal {
	base := e.Release(op.Game, op.Version)
	switch {
	case e.rules < revisionRules:
		return invalid("revisions need version %d of the registry's rules", revisionRules)
	case op.PayTable != nil && !e.RecordsPayTables():
		return invalid("findings about a pay table need version %d of the registry's rules", payTableRules)
	case e.byToken && e.op.Actor == "":
		return unnamedActor()
	case base == nil || !base.Revisable() || base.Module != op.Module:
		return refuse(CodeWrongState, "Check the release's status.", "%s %s is not a checked release of module %s", op.Game, op.Version, op.Module)
	case e.CurrentRevisionWith(base, op.KeyID, op.ParSheet, op.FrontEnd) != nil:
		return refuse(CodeVersionExists, "List the releases.", "%s %s already has a revision with these files", op.Game, op.Version)
	case op.Against != "" && op.Against != base.InForce().Version:
		return refuse(CodeStale, "Push the files again.", "%s %s came into force during the push", op.Game, base.InForce().Version)
	case len(base.Revisions) >= maxRevisions:
		return refuse(CodeTooMany, "Push another version.", "%s %s has %d revisions", op.Game, op.Version, maxRevisions)
	}
	unapproved := slices.DeleteFunc(slices.Clone(base.Revisions), func(r *Release) bool { return r.Phase != Checked && r.Phase != NeedsReview })
	if len(unapproved) >= maxUnapproved {
		return refuse(CodeTooMany, "Ask an administrator to approve or reject them.", "%d revisions of %s %s are waiting for approval", maxUnapproved, op.Game, op.Version)
	}
	if refusal := e.signer(base.Studio, op.KeyID); refusal != nil {
		return refusal
	}
	return e.checkRoom(e.Game(op.Game), op.Version)
}

// moveRevision changes the phase of the revision old, and never that of its release.
func (e *editing) moveRevision(op *Move, old *Release) *Refusal {
	if refusal := e.checkRevisionMove(op, old); refusal != nil {
		return refusal
	}
	base := e.editRelease(op.Game, old.Revises())
	g, was := base.revisions(), base.InForce()
	r := g.Release(op.Version)
	var refusal *Refusal
	switch {
	case op.To == Approved:
		refusal = e.approve(r)
	case op.To == Live:
		refusal = e.promote(g, r)
	case op.To == RolledBack && g.before() != nil:
		refusal = e.rollBack(g, r)
	default: // without an earlier revision, a rollback restores the release's own files
		e.step(r, op.To)
	}
	if now := base.InForce(); now != was {
		// Like an audit event, a switch has the operation's time, which an earlier wrong clock cannot affect.
		base.Switches = append(slices.Clip(base.Switches), Switch{Version: now.Version, AtMS: e.op.AtMS})
	}
	return refusal
}

func (e *editing) checkRevisionMove(op *Move, r *Release) *Refusal {
	allowed, hint := slices.Contains(movesFrom(op.To), r.Phase), wrongStateHint(op.To)
	switch op.To {
	case Approved:
		allowed = allowed || r.Phase == Approved && e.outdated(r)
	case Canary:
		allowed, hint = false, "A revision has no canary. Promote it, and roll it back if necessary."
	case Rejected:
		allowed, hint = allowed || r.Phase == Checked, "Only a revision that nobody has approved can be rejected. Roll back or retire any other."
	case Retired:
		allowed, hint = allowed && r.Phase != Live || r.Replaced, "Roll back a live revision, and reject one that needs review."
	default:
	}
	switch {
	case !allowed:
		return refuse(CodeWrongState, hint, "%s %s is %s and cannot become %s", r.Game, r.Version, r.Phase, op.To)
	case len(r.History) >= maxSteps && !e.withdraws():
		return tooManySteps(r)
	case op.To == Live && e.outdated(r):
		return e.refuseOutdated(r)
	case op.To == Approved || op.To == Live:
		return e.signer(r.Studio, r.KeyID)
	}
	return nil
}
