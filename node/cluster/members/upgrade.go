package members

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// holdFile exists in the data directory from `cluster upgrade` until `cluster
// activate`.
const holdFile = "upgrade.held"

// Hold keeps this node's Raft groups at their current ledger version during an
// upgrade, so that the upgrade can still be rolled back. It works by making the node
// report the current ledger version as its maximum. A group activates a newer version
// only once all its voters report support for it (PROTOCOL 3).
type Hold struct {
	DataDir string
	Groups  *atomic.Pointer[[]*consensus.Group]
	// ApprovalsUnchosen reports whether the cluster accepts approvers' names only by default.
	ApprovalsUnchosen func() bool

	released atomic.Bool
}

// lastVersionWithoutChoice is the last ledger version that a cluster activates without a choice of its approvals.
const lastVersionWithoutChoice = 11

// held reports whether this node blocks the activation of a newer ledger version. If a disk
// error prevents the check, it returns true to be safe, because an activation cannot be undone.
func (h *Hold) held() bool {
	_, err := os.Stat(filepath.Join(h.DataDir, holdFile))
	return !errors.Is(err, fs.ErrNotExist) || h.awaitsChoice()
}

// awaitsChoice leaves the activation to `cluster activate`, which asks for the approvals, even if
// the nodes were restarted without `cluster upgrade`.
func (h *Hold) awaitsChoice() bool {
	return h.Groups.Load() != nil && !h.released.Load() && h.ApprovalsUnchosen() && h.presentVersion() == lastVersionWithoutChoice
}

// MaxVersion returns the highest ledger version that this node allows its groups to
// activate.
func (h *Hold) MaxVersion() uint8 {
	if !h.held() {
		return wallet.Version
	}
	return h.presentVersion()
}

func (h *Hold) presentVersion() uint8 {
	present := uint8(1)
	if groups := h.Groups.Load(); groups != nil {
		for _, g := range *groups {
			g.View(func(s *wallet.Shard) { present = max(present, s.Head().Version) })
		}
	}
	return present
}

// MaxRules returns the newest rules of the registry that this node allows, or 0 to allow only
// those that came with MaxVersion.
func (h *Hold) MaxRules() uint32 {
	if h.held() {
		return 0
	}
	return registry.SupportedRules()
}

func (h *Hold) set(held bool) error {
	if h.released.Store(!held); held {
		return storage.WriteFileAtomic(filepath.Join(h.DataDir, holdFile), nil, 0o600)
	}
	return errors.Join(os.RemoveAll(filepath.Join(h.DataDir, holdFile)), storage.SyncDir(h.DataDir))
}

// UpgradeService implements the API behind `cluster upgrade` and `cluster activate`.
type UpgradeService struct {
	Versions *Hold
	Roster   *Roster
	// RestrictEdges completes the activation of ledger version 6, and reports whether it
	// is complete.
	RestrictEdges func(context.Context) (bool, error)
	// SwitchDraws changes the cluster's draw algorithm, and SwitchCaps its rule for capped jackpot tiers.
	SwitchDraws, SwitchCaps func(ctx context.Context, to uint32, actor string) error
	Log                     *slog.Logger
}

// Hold blocks or allows the activation of a newer ledger version, and lists the groups
// that are not yet on the newest version. With a draw algorithm or a cap rule, it switches to that instead.
func (u UpgradeService) Hold(ctx context.Context, req *edgereelv1.HoldRequest) (*edgereelv1.HoldResponse, error) {
	switch {
	case req.DrawAlgorithm != nil && req.CapRule != nil:
		return nil, api.Refuse("invalid", "switch the draw algorithm and the cap rule in separate calls")
	case req.DrawAlgorithm != nil:
		return &edgereelv1.HoldResponse{}, u.SwitchDraws(ctx, req.GetDrawAlgorithm(), gateway.ClaimsOf(ctx).Actor())
	case req.CapRule != nil:
		return &edgereelv1.HoldResponse{}, u.SwitchCaps(ctx, req.GetCapRule(), gateway.ClaimsOf(ctx).Actor())
	}
	before := u.Versions.held()
	if err := u.Versions.set(req.GetHeld()); err != nil {
		return nil, api.Refuse("unavailable", "store the upgrade hold: %s", err)
	}
	if before != req.GetHeld() {
		u.Log.InfoContext(ctx, "the hold on new versions changed", "holds", req.GetHeld())
	}
	res := &edgereelv1.HoldResponse{}
	for _, r := range u.Roster.Replicas.All() {
		if st := r.Group.Status(); st.Head.Version < wallet.Version {
			res.Pending = append(res.Pending, r.Shard)
		}
	}
	if u.Roster.RegistryLog != nil && (!u.Roster.Registry.State().Activated() || !req.GetHeld() && !u.edgesRestricted(ctx)) {
		res.Pending = append(res.Pending, 0)
	}
	return res, nil
}

func (u UpgradeService) edgesRestricted(ctx context.Context) bool {
	done, err := u.RestrictEdges(ctx)
	if err != nil {
		u.Log.WarnContext(ctx, "edges are not restricted yet", "error", err)
	}
	return done
}
