package staff

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/cluster/replica"
	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

const (
	checkEvery    = 250 * time.Millisecond
	switchTimeout = 4 * time.Second
)

// Policy switches the cluster to approvals by token. The registry and each shard record the
// switch in their own replicated state and enforce it there, so afterwards no node's
// configuration matters.
type Policy struct {
	Config   *config.Config
	Registry *registry.Service
	Replicas *replica.Set
	// Settings returns the settings of every shard in the cluster.
	Settings func(context.Context) ([][]wallet.Op, error)
	Log      *slog.Logger
}

// ByToken reports whether this node's configuration or the registry asks for the switch.
func (p Policy) ByToken() bool {
	return p.Config.Approvals == config.ApprovalsByToken || p.Registry.State().RequiresTokens()
}

// Run records the switch in the registry and in the shards that this node leads, once it is
// asked for and they support it.
func (p Policy) Run(ctx context.Context) {
	for wait.Next(ctx, checkEvery) {
		if !p.ByToken() {
			continue
		}
		if err := p.advance(ctx); err != nil {
			p.Log.DebugContext(ctx, "cannot switch to approvals by token yet", "error", err)
		}
	}
}

func (p Policy) advance(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	op := &wallet.RequireTokens{Meta: wallet.Meta{Actor: p.Config.Node, Reason: "approvals: by-token"}}
	for _, group := range p.pending() {
		if group.Leads() && group.Status().Head.Version >= wallet.VersionOf(op) {
			_, failed := group.Submit(ctx, consensus.Propose(wallet.ID{}, op))
			err = errors.Join(err, failed)
		}
	}
	if state := p.Registry.State(); state.AtLedger6() && !state.RequiresTokens() {
		_, failed := p.Registry.Submit(ctx, registry.Op{Person: "node " + p.Config.Node, Reason: "node.yaml", RequireTokens: &registry.RequireTokens{}})
		err = errors.Join(err, failed)
	}
	return err
}

// pending returns this node's replicas that have not recorded the switch.
func (p Policy) pending() (groups []*consensus.Group) {
	for _, r := range p.Replicas.All() {
		r.Group.View(func(s *wallet.Shard) {
			if !s.RequiresTokens() {
				groups = append(groups, r.Group)
			}
		})
	}
	return groups
}

// RequireTokenApprovals records the switch in the registry, and waits until all
// shards have followed.
func (p Policy) RequireTokenApprovals(ctx context.Context, req *edgereelv1.RequireTokenApprovalsRequest) (*edgereelv1.RequireTokenApprovalsResponse, error) {
	if req.GetReason() == "" {
		return nil, api.Refuse("invalid", "a reason is required, because the switch cannot be undone")
	}
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	if p.Registry.CatchUp(ctx); !p.Registry.State().AtLedger6() {
		return nil, api.Refuse("not_activated", "approvals by token need ledger version 6")
	}
	holder := gateway.ClaimsOf(ctx).Holder()
	_, err := p.Registry.Submit(ctx, registry.Op{Person: holder, Actor: holder, Reason: req.GetReason(), RequireTokens: &registry.RequireTokens{}})
	if refusal, ok := errors.AsType[*registry.Refusal](err); ok {
		return nil, api.Refuse("invalid", "%s", refusal.Text)
	}
	if err != nil {
		return nil, api.RefuseWithHint("registry_undecided", "Retry the same request.", "the registry did not confirm the switch")
	}
	for !p.allSwitched(ctx) {
		if !wait.For(ctx, checkEvery/5) {
			return nil, api.Refuse("shards_left", "the registry has switched, and each remaining shard will once it has a leader")
		}
	}
	return &edgereelv1.RequireTokenApprovalsResponse{}, nil
}

func (p Policy) allSwitched(ctx context.Context) bool {
	all, err := p.Settings(ctx)
	return err == nil && !slices.ContainsFunc(all, func(ops []wallet.Op) bool {
		return !slices.ContainsFunc(ops, func(op wallet.Op) bool { return op.Kind() == wallet.KindRequireTokens })
	})
}
