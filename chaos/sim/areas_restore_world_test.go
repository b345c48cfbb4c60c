package sim

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"filippo.io/age"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/backup/restore"
	"github.com/edgereel/edgereel/internal/backup/target"
	"github.com/edgereel/edgereel/internal/chaos/continents"
	"github.com/edgereel/edgereel/internal/cluster/provision"
	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/restoring"
	"github.com/edgereel/edgereel/storage"
)

// firstVoter implements restore.RunningCluster through a voter of the first area.
type firstVoter struct {
	w     *areaWorld
	reach *client.Client
}

func (v firstVoter) call(ctx context.Context, token string, do func(*client.NodeCaller) error) error {
	node, err := v.reach.Node(v.w.members[0].Name, token)
	for began := time.Now(); node != nil; wait.For(ctx, time.Second) {
		if err = do(node); err == nil || time.Since(began) > time.Minute {
			break
		}
	}
	return err
}

func (v firstVoter) State(ctx context.Context) (s restore.ClusterState, err error) {
	err = v.call(ctx, v.w.operatorToken, func(n *client.NodeCaller) error {
		var errs [2]error
		s.Status, errs[0] = n.Status(ctx)
		s.Backup, errs[1] = n.GetBackup(ctx, &edgereelv1.GetBackupRequest{})
		res, err := n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{})
		s.Placement = res.GetPlacement()
		return errors.Join(err, errs[0], errs[1])
	})
	return s, err
}

func (v firstVoter) Invite(ctx context.Context, i *edgereelv1.Invitation) (token string, err error) {
	err = v.call(ctx, v.w.operatorToken, func(n *client.NodeCaller) error {
		res, err := n.Invite(ctx, &edgereelv1.InviteRequest{Invitation: i, TtlSeconds: 600, Person: "ann"})
		token = res.GetToken()
		return err
	})
	return token, err
}

func (v firstVoter) Join(ctx context.Context, token string, req *edgereelv1.JoinRequest) (res *edgereelv1.JoinResponse, err error) {
	err = v.call(ctx, token, func(n *client.NodeCaller) (err error) {
		res, err = n.Join(ctx, req)
		return err
	})
	return res, err
}

func (v firstVoter) RemoveVoter(ctx context.Context, group uint32, node string) error {
	return v.call(ctx, v.w.operatorToken, func(n *client.NodeCaller) error {
		_, err := n.RemoveVoter(ctx, group, node)
		return err
	})
}

func membersOf(area int) []int { return []int{3 * area, 3*area + 1, 3*area + 2} }

// openArea plans the restore of an area. The survivors are stopped members.
func (w *areaWorld) openArea(area int, survivors ...int) (_ *restore.AreaJob, done func(), _ error) {
	at := config.Target{URL: w.backup.path}
	store, err := target.Open(at)
	w.must(err)
	cfg := restore.Config{
		ReaderConfig: backup.ReaderConfig{Store: store, Cluster: clusterName, Identities: []age.Identity{w.backup.key}},
		Target:       at, Area: continents.Areas[area], Segments: 1, Wait: new(time.Second),
	}
	restoring.Prepare(&cfg)
	var from []restore.Survivor
	for _, i := range survivors {
		m := w.members[i]
		disk := storage.Config{Dir: m.config.Data, Cluster: clusterName, Node: m.Name}
		if !m.restored {
			disk.LogFS, disk.SegmentBytes = m.logs.Clone(), segmentBytes
		}
		opened, err := storage.Open(disk)
		w.must(err)
		from = append(from, restore.Survivor{Dir: m.config.Data, Store: opened})
	}
	job, err := restore.OpenArea(w.ctx, cfg, firstVoter{w, w.connect("eu-west", w.members[0].Name)}, from...)
	return job, func() {
		for _, s := range from {
			w.must(s.Store.Close())
		}
		w.must(store.Close())
	}, err
}

// restoreArea restores an area whose members are down, and returns the directory of its new voters.
func (w *areaWorld) restoreArea(area int, survivors ...int) (*restore.Result, provision.Folder) {
	w.t.Helper()
	var result *restore.Result
	dir := filepath.Join(w.t.TempDir(), "area")
	w.eventually("the other areas notice the loss", func() error {
		job, done, err := w.openArea(area, survivors...)
		defer done()
		if err == nil {
			result, err = job.Run(w.ctx, dir)
			w.must(err)
		}
		return err
	})
	return result, provision.Folder(dir)
}

// startRestored starts an area's members from their new directories, and waits until they are admitted.
func (w *areaWorld) startRestored(area int, dir provision.Folder) {
	w.t.Helper()
	for _, i := range membersOf(area) {
		m := w.members[i]
		cfg, err := restore.NodeConfig(dir, m.Name)
		w.must(err)
		m.config, m.restored = cfg, true
		w.must(w.Start(w.ctx, i))
	}
	node, err := w.connect("eu-west").Node(w.members[0].Name, w.operatorToken)
	w.must(err)
	w.await("the restored voters are admitted", func() error {
		res, err := node.GetTrust(w.ctx, &edgereelv1.GetTrustRequest{})
		if len(res.GetInvitations()) > 0 {
			return fmt.Errorf("still invited: %v", res.GetInvitations())
		}
		return err
	})
	w.must(w.Recovered(w.ctx, time.Minute))
}

// restartWithTarget restarts an area's members together, with another backup target.
func (w *areaWorld) restartWithTarget(area int, path string) {
	w.t.Helper()
	w.Kill(0, membersOf(area)...)
	for _, i := range membersOf(area) {
		w.members[i].config.Backup.Target.URL = path
		w.must(w.Start(w.ctx, i))
	}
}
