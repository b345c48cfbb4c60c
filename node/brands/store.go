// Package brands manages the profiles of operators: their jurisdiction's rules, their
// catalogue and their other settings.
//
// The registry is the source of truth. A change commits there with the next revision, and
// each shard's leader copies it into the ledger, which enforces it. An operator from
// node.yaml exists only in the shards until its first change. Language files and the display names
// of jackpot tiers stay in the registry.
package brands

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

const commitTimeout = 3 * time.Second

// Registry is the part of [registry.Service] that a Store uses.
type Registry interface {
	State() *registry.State
	CatchUp(ctx context.Context)
	Submit(ctx context.Context, op registry.Op) (registry.Result, error)
}

// Store reads and changes profiles. It is safe for concurrent use.
type Store struct {
	Cluster, Node string
	Registry      Registry
	// InShards returns the shards' copies of the profiles. It may be nil.
	InShards func(context.Context) []wallet.Operator
	// InReplicas returns a profile from any of this node's replicas, or nil. It may be nil.
	InReplicas func(operator string) *wallet.Operator
	// Placement returns the newest placement. It may be nil.
	Placement func() *placement.Placement
	// Configured lists the operators in node.yaml.
	Configured []config.Operator
	Now        func() time.Time
	// MaxStakeMinor and Stakes are the stake limits in node.yaml.
	MaxStakeMinor int64
	Stakes        []wallet.StakeLimit
	// IsCopy reports whether the cluster is a test copy. It may be nil.
	IsCopy func() bool
	// AreaEpoch returns the epoch of the latest restore of an area, or 0. It may be nil.
	AreaEpoch func() uint32
	// Returns is needed only for operators with jackpots.
	Returns Returns
	// RecountPots adds every shard's latest contributions to the registry's pots. It may be nil.
	RecountPots func(context.Context) error
	// AwaitPinned returns once the voters can run retired releases. It may be nil.
	AwaitPinned func(context.Context, []*registry.Release) error
	// AwaitsGames reports whether this node's copy of the registry still lacks the built-in games.
	// It may be nil.
	AwaitsGames func() bool
	// FrontEnds is needed only for the checks of Stake Engine games. It may be nil.
	FrontEnds *FrontEnds

	quota quota
}

// Registered returns this node's copy of a profile in the registry, or nil. s may be nil.
func (s *Store) Registered(operator string) *wallet.Operator {
	if s == nil {
		return nil
	}
	return s.Registry.State().Operator(operator)
}

// anyCopyHas looks for a setting that is never taken back, and that this node's copy of the registry
// lacks. That copy may be lagging, or restored from an older backup than the shards. After a restart
// it is out of date until the registry has a leader, while the shards may serve already.
func (s *Store) anyCopyHas(ctx context.Context, operator string, has func(*wallet.Operator) bool) bool {
	inShard := func(o wallet.Operator) bool { return o.Operator == operator && has(&o) }
	if s.InShards != nil && slices.ContainsFunc(s.InShards(ctx), inShard) {
		return true
	}
	s.Registry.CatchUp(ctx)
	return has(s.Registered(operator))
}

// List returns all operators by name. Without a quorum, the list may be out of date.
func (s *Store) List(ctx context.Context) []*wallet.Operator {
	all := s.stored(ctx)
	for _, o := range s.Configured {
		all[o.ID] = cmp.Or(all[o.ID], configuredProfile(o))
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *wallet.Operator) int { return cmp.Compare(a.Operator, b.Operator) })
}

// Get returns one operator, or an API error. It trusts node.yaml only if the shards lack the
// operator, because an edited file must not make a real brand look like one for tests.
func (s *Store) Get(ctx context.Context, operator string, readShards ShardReader) (*wallet.Operator, error) {
	if profile := s.stored(ctx)[operator]; profile != nil {
		return profile, nil
	}
	i := slices.IndexFunc(s.Configured, func(o config.Operator) bool { return o.ID == operator })
	if i < 0 {
		return nil, Unknown(operator)
	}
	inShards, err := readShards(ctx)
	if err != nil {
		return nil, err
	}
	return cmp.Or(inShards, configuredProfile(s.Configured[i])), nil
}

// stored returns the profiles in the registry, and the others that this node's replicas have.
func (s *Store) stored(ctx context.Context) map[string]*wallet.Operator {
	s.Registry.CatchUp(ctx)
	all := map[string]*wallet.Operator{}
	if s.InShards != nil {
		for _, held := range s.InShards(ctx) {
			all[held.Operator] = shardsettings.MergeProfiles(all[held.Operator], &held)
		}
	}
	for _, o := range s.Registry.State().Operators() {
		all[o.Operator] = o
	}
	return all
}

func configuredProfile(o config.Operator) *wallet.Operator {
	return &wallet.Operator{
		Operator: o.ID, Jurisdiction: o.Jurisdiction, MinCycleMS: o.MinCycleMS, SecondApprover: o.SecondApprover,
	}
}

// ShardReader returns the profile that the shards' leaders have, or nil.
type ShardReader func(context.Context) (*wallet.Operator, error)

// Change is an authorized request to create or change an operator.
type Change struct {
	Operator string
	Request  *edgereelv1.SetBrandRequest
	// ByAdmin exempts the change from the operator's quota.
	ByAdmin bool
	// Holder names the caller in the audit log, and Actor in the ledger.
	Holder, Actor string
	ReadShards    ShardReader
}

// Committed is the result of a change in the registry.
type Committed struct {
	Profile *wallet.Operator
	// warnings is a pointer because the type must stay comparable.
	warnings *[]string
	// unchanged is true if this node's copy of the registry already had the profile.
	unchanged bool
}

// Warnings returns what the caller should know about the change.
func (c Committed) Warnings() []string {
	if c.warnings == nil {
		return nil
	}
	return *c.warnings
}

// EnforcedBy reports whether a shard's profile is the committed one, or a later change of
// it. If nothing was written, a later revision only shows that this node is lagging.
func (c Committed) EnforcedBy(held *wallet.Operator) bool {
	later := held.Revision() > c.Profile.Revision() && held.Settings.ChangedAtMS >= c.Profile.Settings.ChangedAtMS
	return sameInShards(held, c.Profile) || later && !c.unchanged
}

// Commit stores a change in the registry and returns the resulting profile. A request that
// changes nothing succeeds at any revision, so it is safe to retry.
func (s *Store) Commit(ctx context.Context, c Change) (_ Committed, err error) {
	s.Registry.CatchUp(ctx)
	namesGames := c.Request.GetCatalogue() != nil || c.Request.GetJackpots() != nil
	if namesGames && s.AwaitsGames != nil && s.AwaitsGames() {
		return Committed{}, api.Refuse("registry_unavailable", "this node has not read the registry's games yet")
	}
	var inShards *wallet.Operator
	if s.Registered(c.Operator) == nil {
		if inShards, err = c.ReadShards(ctx); err != nil {
			return Committed{}, err
		}
	}
	if err := s.awaitNewPins(ctx, cmp.Or(s.Registered(c.Operator), inShards), c); err != nil {
		return Committed{}, err
	}
	stored := s.Registered(c.Operator)
	if s.RecountPots != nil && needsRecount(stored, c.Request) {
		if err := s.RecountPots(ctx); err != nil {
			return Committed{}, err
		}
		stored = s.Registered(c.Operator) // another copy of the request may have committed meanwhile
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	for ; ; stored = s.Registered(c.Operator) {
		next, err := s.next(cmp.Or(stored, inShards), c)
		if err != nil {
			return Committed{}, err
		}
		warnings, err := s.reviewJackpots(ctx, stored, next, c.Request)
		warnings = slices.Concat(warnings, s.adapterWarnings(next, c.Request), s.areaWarnings(next, c.Request))
		if err != nil || next == stored {
			return Committed{Profile: next, warnings: &warnings, unchanged: true}, err
		}
		unpinned := removedPins(cmp.Or(stored, inShards), next)
		warnings = slices.Concat(warnings, unpinWarnings(unpinned))
		err = s.submit(ctx, c, registry.Op{
			Person: c.Holder, Actor: c.Holder, Reason: printable(next.Reason),
			PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(next), Replaces: stored.Revision(), Summary: summary(c.Request, unpinned)},
		})
		if err == nil {
			warnings = append(warnings, s.logUnpinned(ctx, c, unpinned)...)
		}
		if api.DetailOf(err).GetCode() != string(registry.CodeStale) {
			return Committed{Profile: next, warnings: &warnings}, err
		}
		if s.Registry.CatchUp(ctx); ctx.Err() != nil {
			return Committed{}, api.Refuse("registry_unavailable", "other changes to the operator kept committing first")
		}
	}
}

// submit commits an operation within the operator's quota.
func (s *Store) submit(ctx context.Context, c Change, op registry.Op) error {
	now := s.Now()
	if !c.ByAdmin {
		if err := s.quota.take(c.Operator, now); err != nil {
			return err
		}
	}
	_, err := s.Registry.Submit(ctx, op)
	if err = registryError(err); err != nil && !c.ByAdmin && api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_UNKNOWN {
		s.quota.refund(c.Operator, now)
	}
	return err
}

// next returns the next revision of a profile, or current itself if nothing changes.
// current is nil for an unknown operator.
func (s *Store) next(current *wallet.Operator, c Change) (*wallet.Operator, error) {
	req := c.Request
	if current == nil && !req.GetCreate() {
		return nil, Unknown(c.Operator)
	}
	next, err := s.changed(cmp.Or(current, &wallet.Operator{Operator: c.Operator}), req)
	if err == nil {
		err = s.setArea(next, req, current != nil)
	}
	if err == nil && current != nil {
		err = CheckJurisdiction(current, next.Jurisdiction)
	}
	switch {
	case err != nil:
		return nil, invalid(err)
	case current != nil && same(next, current):
		return current, nil
	case current != nil && req.GetCreate():
		return nil, api.RefuseWithHint("invalid", "Change it with `edgereel operator set`, or choose another id.", "operator %s already exists", c.Operator)
	case req.IfRevision != nil && req.GetIfRevision() != current.Revision():
		return nil, api.RefuseWithHint("stale", "Read the operator again before you change it.", "operator %s is at revision %d", c.Operator, current.Revision())
	}
	if !s.Registry.State().CanStore(next) {
		return nil, api.Refuse("not_activated", "a game can be paused only once the cluster's upgrade is activated")
	}
	next.Meta = wallet.Meta{Actor: c.Actor, Reason: req.GetReason()}
	next.Settings.Revision++
	next.Settings.ChangedAtMS = max(s.Now().UnixMilli(), next.Settings.ChangedAtMS+1)
	if err := next.Check(); err != nil {
		return nil, invalid(err)
	}
	if current == nil {
		return next, nil
	}
	return next, s.checkRemovals(current, next, req)
}

// Unknown returns the error for an operator that does not exist.
func Unknown(operator string) error {
	return api.Refuse("unknown_operator", "operator %.64q is not set up", operator)
}

// same reports whether two profiles differ at most in their actor and reason.
func same(a, b *wallet.Operator) bool {
	renamed := *a
	renamed.Meta = b.Meta
	return bytes.Equal(wallet.EncodeOp(&renamed), wallet.EncodeOp(b))
}

// sameInShards is like [same], but ignores what a shard need not have.
func sameInShards(a, b *wallet.Operator) bool { return same(a.ForShards(), b.ForShards()) }

func printable(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}

func invalid(err error) error {
	if refusal, ok := errors.AsType[*wallet.Refusal](err); ok {
		return api.Refuse("invalid", "%s", refusal.Detail)
	}
	return api.Refuse("invalid", "%s", err)
}

func registryError(err error) error {
	if err == nil {
		return nil
	}
	if refusal, ok := errors.AsType[*registry.Refusal](err); ok {
		return api.RefuseByRegistry(string(refusal.Code), refusal.Hint, refusal.Text)
	}
	if failed, ok := errors.AsType[*registry.Error](err); ok && failed.Effect == wallet.NotAppliedRetryable {
		return api.Refuse("registry_unavailable", "the registry has no leader that this node can reach")
	}
	return api.RefuseWithHint("registry_undecided", "Retry the same request.", "the registry did not confirm the change")
}
