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
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// holdFile is there, in the data folder, from `cluster upgrade` to `cluster activate`.
const holdFile = "upgrade.held"

// Hold keeps this node's groups at their version, which the previous release can still
// run. A group goes on once all its voters name a newer one (PROTOCOL 3).
type Hold struct {
	DataDir string
	Groups  *atomic.Pointer[[]*consensus.Group]
}

// held is true also where the disk cannot tell: an activation cannot be taken back.
func (h Hold) held() bool {
	_, err := os.Stat(filepath.Join(h.DataDir, holdFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// MaxVersion is the newest version of the ledger that this node agrees to.
func (h Hold) MaxVersion() uint8 {
	if !h.held() {
		return wallet.Version
	}
	present := uint8(1)
	if groups := h.Groups.Load(); groups != nil {
		for _, g := range *groups {
			g.View(func(s *wallet.Shard) { present = max(present, s.Head().Version) })
		}
	}
	return present
}

func (h Hold) set(held bool) error {
	if held {
		return storage.WriteFileAtomic(filepath.Join(h.DataDir, holdFile), nil, 0o600)
	}
	return errors.Join(os.RemoveAll(filepath.Join(h.DataDir, holdFile)), storage.SyncDir(h.DataDir))
}

// UpgradeService answers UpgradeService.
type UpgradeService struct {
	Versions Hold
	Roster   *Roster
	Log      *slog.Logger
}

// Hold sets or releases the hold, and lists the groups that are not yet on the newest version.
func (u UpgradeService) Hold(ctx context.Context, req *edgereelv1.HoldRequest) (*edgereelv1.HoldResponse, error) {
	before := u.Versions.held()
	if err := u.Versions.set(req.GetHeld()); err != nil {
		return nil, api.Refuse("unavailable", "note the hold: %s", err)
	}
	if before != req.GetHeld() {
		u.Log.InfoContext(ctx, "the hold on new versions changed", "holds", req.GetHeld())
	}
	res := &edgereelv1.HoldResponse{}
	for _, s := range u.Roster.Config.Votes() {
		if st := u.Roster.Replicas[s.ID].Group.Status(); st.Head.Version < wallet.Version {
			res.Pending = append(res.Pending, s.ID)
		}
	}
	if u.Roster.RegistryLog != nil && !u.Roster.Registry.State().Activated() {
		res.Pending = append(res.Pending, 0)
	}
	return res, nil
}
