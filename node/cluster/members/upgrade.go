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
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// holdFile exists in the data directory from `cluster upgrade` until `cluster
// activate`.
const holdFile = "upgrade.held"

// Hold keeps this node's Raft groups at their current versions during an upgrade, so that the
// upgrade can still be rolled back. It works by making the node report those versions as its
// maximum. A group activates a newer version only once all its voters report support for it
// (PROTOCOL 3). No hold keeps a group below the floor.
type Hold struct {
	DataDir  string
	Groups   *atomic.Pointer[[]*consensus.Group]
	Registry func() *registry.State
	// ApprovalsUnchosen reports whether the cluster accepts approvers' names only by default.
	ApprovalsUnchosen func() bool
	// IsNew reports whether the node has started without data, and so comes from no earlier release.
	IsNew func() bool

	// released and acceptsLowerRTP are what the last request to this process has said.
	released, acceptsLowerRTP atomic.Bool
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
	return h.Groups.Load() != nil && !h.released.Load() && !h.IsNew() && h.ApprovalsUnchosen() &&
		!h.Registry().Switched() && h.presentVersion() <= lastVersionWithoutChoice
}

// awaitsAcceptance leaves the registry's newest rules to `cluster activate`, which first shows the
// RTPs that they lower.
func (h *Hold) awaitsAcceptance() bool {
	return !h.acceptsLowerRTP.Load() && h.Registry().SwitchMayLowerRTP()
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
	present := wallet.MinVersion
	if groups := h.Groups.Load(); groups != nil {
		for _, g := range *groups {
			g.View(func(s *wallet.Shard) { present = max(present, s.Head().Version) })
		}
	}
	return present
}

// MaxRules returns the newest rules of the registry that this node allows.
func (h *Hold) MaxRules() uint32 {
	if active := h.Registry().Rules(); active < registry.SupportedRules() && (h.held() || h.awaitsAcceptance()) {
		return max(active, registry.MinRules)
	}
	return registry.SupportedRules()
}

func (h *Hold) set(held bool) error {
	if h.released.Store(!held); held {
		return durable.WriteFile(filepath.Join(h.DataDir, holdFile), nil, 0o600)
	}
	return errors.Join(os.RemoveAll(filepath.Join(h.DataDir, holdFile)), durable.SyncDir(h.DataDir))
}

// UpgradeService implements the API behind `cluster upgrade` and `cluster activate`.
type UpgradeService struct {
	Versions *Hold
	Roster   *Roster
	Log      *slog.Logger
}

// Hold blocks or allows the activation of a newer ledger version, and lists the groups
// that are not yet on the newest version.
func (u UpgradeService) Hold(ctx context.Context, req *edgereelv1.HoldRequest) (*edgereelv1.HoldResponse, error) {
	before := u.Versions.held()
	u.Versions.acceptsLowerRTP.Store(req.GetAcceptsLowerRtp() && !req.GetHeld())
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
	// A caller that has not accepted lower RTPs would wait for the registry in vain.
	rises := !u.Versions.Registry().Activated() && !u.Versions.awaitsAcceptance()
	if u.Roster.RegistryLog != nil && rises {
		res.Pending = append(res.Pending, 0)
	}
	return res, nil
}
