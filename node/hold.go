package node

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

// hold keeps this node's groups at their version, which the previous release can still
// run. A group goes on once all its voters name a newer one (PROTOCOL 3).
type hold struct {
	data   string
	groups *atomic.Pointer[[]*consensus.Group]
}

// held is true also where the disk cannot tell: an activation cannot be taken back.
func (h hold) held() bool {
	_, err := os.Stat(filepath.Join(h.data, holdFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// version is the newest version of the ledger that this node agrees to.
func (h hold) version() uint8 {
	if !h.held() {
		return wallet.Version
	}
	present := uint8(1)
	if groups := h.groups.Load(); groups != nil {
		for _, g := range *groups {
			g.View(func(s *wallet.Shard) { present = max(present, s.Head().Version) })
		}
	}
	return present
}

func (h hold) set(held bool) error {
	if held {
		return storage.WriteFileAtomic(filepath.Join(h.data, holdFile), nil, 0o600)
	}
	return errors.Join(os.RemoveAll(filepath.Join(h.data, holdFile)), storage.SyncDir(h.data))
}

// upgradeService answers UpgradeService.
type upgradeService struct {
	hold   hold
	roster *roster
	log    *slog.Logger
}

func (u upgradeService) Hold(ctx context.Context, req *edgereelv1.HoldRequest) (*edgereelv1.HoldResponse, error) {
	before := u.hold.held()
	if err := u.hold.set(req.GetHeld()); err != nil {
		return nil, api.Refuse("unavailable", "note the hold: %s", err)
	}
	if before != req.GetHeld() {
		u.log.InfoContext(ctx, "the hold on new versions changed", "holds", req.GetHeld())
	}
	res := &edgereelv1.HoldResponse{}
	for _, s := range u.roster.cfg.Votes() {
		if st := u.roster.replicas[s.ID].group.Status(); st.Head.Version < wallet.Version {
			res.Pending = append(res.Pending, s.ID)
		}
	}
	if u.roster.registryLog != nil && !u.roster.registry.State().Activated() {
		res.Pending = append(res.Pending, 0)
	}
	return res, nil
}
