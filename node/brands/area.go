package brands

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

const (
	createEvery = 250 * time.Millisecond
	// createTimeout is how long a call waits for an operator of node.yaml to be created.
	createTimeout = 5 * time.Second
	warnEvery     = time.Minute
)

// AreaOf returns an operator's area, or nil if it has none. An area never changes, so any copy of
// the profile will do, however old it is. The error is an API error. s may be nil.
func (s *Store) AreaOf(ctx context.Context, operator string) (*wallet.OperatorArea, error) {
	if s == nil {
		return nil, nil //nolint:nilnil // most operators have no area
	}
	for began := time.Now(); ; {
		profile := s.localProfile(operator)
		if profile != nil || !slices.ContainsFunc(s.Configured, func(o config.Operator) bool { return o.ID == operator && o.Area != "" }) {
			return profile.Area(), nil
		}
		if time.Since(began) > createTimeout || !wait.For(ctx, createEvery) {
			return nil, api.Refuse("not_ready", "operator %s has not been created yet; that needs leaders of the registry and of every shard", operator)
		}
	}
}

// CheckAreaKnown returns a retryable API error if an operator may have an area that this node has not
// learned yet. If it returns nil, a later [Store.AreaOf] is right. s may be nil.
func (s *Store) CheckAreaKnown(operator string) error {
	if s == nil || s.Placement == nil || s.Placement().Areas == nil || s.localProfile(operator) != nil ||
		slices.ContainsFunc(s.Configured, func(o config.Operator) bool { return o.ID == operator }) {
		return nil
	}
	return api.Refuse("not_here", "the node that was asked does not know operator %.64q", operator)
}

// localProfile returns any copy of a profile that this node has, or nil.
func (s *Store) localProfile(operator string) *wallet.Operator {
	if profile := s.Registered(operator); profile != nil || s.InReplicas == nil {
		return profile
	}
	return s.InReplicas(operator)
}

// setArea puts a new operator's player directory on the shards that its area has now.
func (s *Store) setArea(o *wallet.Operator, req *edgereelv1.SetBrandRequest, exists bool) error {
	asked := req.GetArea()
	if held := o.Area(); exists {
		if asked != "" && (held == nil || held.Name != asked) {
			return errors.New("only a new operator can be given an area, because a player directory never moves")
		}
		return nil
	}
	p := &placement.Placement{}
	if s.Placement != nil {
		p = s.Placement()
	}
	addsShard := func(m placement.Move) bool { return len(m.CreateOn) > 0 && p.Areas[m.Home] == asked }
	switch {
	case asked == "" && (p.Areas == nil || s.hasOperatorWithoutArea()):
		return nil
	case p.Areas == nil:
		return errors.New("this cluster has no areas")
	case !slices.Contains(p.Areas.Names(), asked):
		return fmt.Errorf("a new operator needs one of this cluster's areas (--area): %s", strings.Join(p.Areas.Names(), ", "))
	case len(p.ShardsIn(asked)) == 0 || slices.ContainsFunc(p.Plan.Moves[p.Plan.Done:], addsShard):
		return fmt.Errorf("area %s does not have its shards yet: add them with `edgereel cluster rebalance --add-shards`, and wait for that to finish", asked)
	}
	o.Settings.Area = &wallet.OperatorArea{Name: asked, Shards: p.ShardsIn(asked)}
	return nil
}

// hasOperatorWithoutArea is true in a cluster that has adopted its areas. Programs from before that
// cannot name an area, and must still be able to create operators.
func (s *Store) hasOperatorWithoutArea() bool {
	return slices.ContainsFunc(s.Configured, func(o config.Operator) bool { return o.Area == "" }) ||
		slices.ContainsFunc(s.Registry.State().Operators(), func(o *wallet.Operator) bool { return o.Area() == nil })
}

// areaWarnings returns what the creator of an operator should know in a cluster with areas. A
// retry of the request gets the same warnings.
func (s *Store) areaWarnings(o *wallet.Operator, req *edgereelv1.SetBrandRequest) []string {
	if !req.GetCreate() || s.Placement == nil || s.Placement().Areas == nil || o.Area() != nil {
		return nil
	}
	return []string{o.Operator + " has no area, so its launches, new wallets and blocks will always need every area that holds a founding shard; " +
		"to avoid that, create a brand with --area instead"}
}

// CreateConfigured creates the operators that node.yaml gives an area, and returns once they exist or
// ctx is done. Unlike the others, they cannot start in the shards, because all shards must agree on
// where their directory is. Only the registry's leader acts.
func (s *Store) CreateConfigured(ctx context.Context, leads func() bool, read func(context.Context, string) (*wallet.Operator, error), log *slog.Logger) {
	for _, o := range s.Configured {
		for warnAt := time.Now().Add(warnEvery); o.Area != "" && s.Registered(o.ID) == nil && wait.For(ctx, createEvery); {
			if p := s.Registry.State().Placement(); !leads() || p == nil {
				continue
			}
			author := "node " + s.Node
			_, err := s.Commit(ctx, Change{
				Operator: o.ID, ByAdmin: true, Holder: author, Actor: s.Node,
				ReadShards: func(ctx context.Context) (*wallet.Operator, error) { return read(ctx, o.ID) },
				Request: &edgereelv1.SetBrandRequest{
					Operator: o.ID, Reason: "bootstrap", Create: true, Area: o.Area,
					Jurisdiction: &o.Jurisdiction, MinCycleMs: &o.MinCycleMS, SecondApprover: &o.SecondApprover,
				},
			})
			if api.DetailOf(err).GetCode() == "invalid" {
				log.Error("an operator in node.yaml cannot be created in its area", "operator", o.ID, "error", err)
				break
			}
			if err != nil && time.Now().After(warnAt) {
				warnAt = time.Now().Add(warnEvery)
				log.Warn("an operator in node.yaml has not been created yet; retrying", "operator", o.ID, "error", err)
			}
		}
	}
}
