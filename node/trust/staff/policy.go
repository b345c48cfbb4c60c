package staff

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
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
	// Settings returns the settings of every shard in the cluster.
	Settings func(context.Context) ([]shardsettings.Settings, error)
	Log      *slog.Logger
}

// ByToken reports whether this node's configuration or the registry asks for the switch.
func (p Policy) ByToken() bool {
	return p.Config.Approvals == config.ApprovalsByToken || p.Registry.State().RequiresTokens()
}

// Unchosen reports whether the cluster accepts names although nobody has asked for that.
func (p Policy) Unchosen() bool { return p.Config.Approvals == "" && !p.ByToken() }

// Run records the switch in the registry if this node's configuration asks for it.
// Each shard's leader copies it to its shard.
func (p Policy) Run(ctx context.Context) {
	for p.ByToken() && !p.Registry.State().RequiresTokens() && wait.Next(ctx, checkEvery) {
		if p.Registry.State().RequiresTokens() {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, switchTimeout)
		_, err := p.Registry.Submit(limited, registry.Op{Person: "node " + p.Config.Node, Reason: "node.yaml", RequireTokens: &registry.RequireTokens{}})
		if cancel(); err != nil {
			p.Log.DebugContext(ctx, "cannot switch to approvals by token yet", "error", err)
		}
	}
}

// RequireTokenApprovals records the switch in the registry, and waits until all
// shards have followed.
func (p Policy) RequireTokenApprovals(ctx context.Context, req *edgereelv1.RequireTokenApprovalsRequest) (*edgereelv1.RequireTokenApprovalsResponse, error) {
	if req.GetReason() == "" {
		return nil, api.Refuse("invalid", "a reason is required, because the switch cannot be undone")
	}
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	holder := gateway.ClaimsOf(ctx).Actor()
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
	return err == nil && !slices.ContainsFunc(all, func(s shardsettings.Settings) bool { return !s.RequiresTokens })
}
