package sim

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"filippo.io/age"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/objectstore/target"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// noticeLimit is the time in which the other areas must notice a loss.
const noticeLimit = 5 * time.Minute

// healthyVoter implements restore.RunningCluster through one voter.
type healthyVoter struct {
	reach       *client.Client
	name, token string
}

func (v healthyVoter) call(ctx context.Context, token string, do func(*client.NodeCaller) error) error {
	node, err := v.reach.Node(v.name, token)
	for began := time.Now(); node != nil; wait.For(ctx, time.Second) {
		if err = do(node); err == nil || time.Since(began) > time.Minute {
			break
		}
	}
	return err
}

func (v healthyVoter) State(ctx context.Context) (s restore.ClusterState, err error) {
	err = v.call(ctx, v.token, func(n *client.NodeCaller) error {
		var errs [2]error
		s.Status, errs[0] = n.Status(ctx)
		s.Backup, errs[1] = n.GetBackup(ctx, &edgereelv1.GetBackupRequest{})
		res, err := n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{})
		s.Placement = res.GetPlacement()
		return errors.Join(err, errs[0], errs[1])
	})
	return s, err
}

func (v healthyVoter) Invite(ctx context.Context, i *edgereelv1.Invitation) (token string, err error) {
	err = v.call(ctx, v.token, func(n *client.NodeCaller) error {
		res, err := n.Invite(ctx, &edgereelv1.InviteRequest{Invitation: i, TtlSeconds: 600, Person: "ann"})
		token = res.GetToken()
		return err
	})
	return token, err
}

func (v healthyVoter) Join(ctx context.Context, token string, req *edgereelv1.JoinRequest) (res *edgereelv1.JoinResponse, err error) {
	err = v.call(ctx, token, func(n *client.NodeCaller) (err error) {
		res, err = n.Join(ctx, req)
		return err
	})
	return res, err
}

func (v healthyVoter) RemoveVoter(ctx context.Context, group uint32, node string) error {
	return v.call(ctx, v.token, func(n *client.NodeCaller) error {
		_, err := n.RemoveVoter(ctx, group, node)
		return err
	})
}

func membersOf(area int) []int { return []int{3 * area, 3*area + 1, 3*area + 2} }

// planRestore plans the restore of an area. The survivors are stopped members. The caller must call
// done, also after an error.
func (c *Cluster) planRestore(ctx context.Context, via healthyVoter, area int, survivors ...int) (_ *restore.AreaJob, done func() error, _ error) {
	at := config.Target{URL: c.backup.path}
	store, err := target.Open(at)
	if err != nil {
		return nil, func() error { return nil }, err
	}
	var from []restore.Survivor
	done = func() (err error) {
		for _, s := range from {
			err = errors.Join(err, s.Store.Close())
		}
		return errors.Join(err, store.Close())
	}
	for _, i := range survivors {
		m := c.members[i]
		disk := storage.Config{Dir: m.config.Data, Cluster: clusterName, Node: m.Name}
		if !m.restored {
			disk.LogFS, disk.SegmentBytes = m.logs.Clone(), segmentBytes
		}
		opened, err := storage.Open(disk)
		if err != nil {
			return nil, done, err
		}
		from = append(from, restore.Survivor{Dir: m.config.Data, Store: opened})
	}
	cfg := restore.Config{
		ReaderConfig: backup.ReaderConfig{Store: store, Cluster: clusterName, Identities: []age.Identity{c.backup.key}},
		Target:       at, Area: continents.Areas[area], Segments: 1, Wait: new(time.Second),
		AtMS: backup.Latest, Now: time.Now, Rand: rand.Reader,
	}
	job, err := restore.OpenArea(ctx, cfg, via, from...)
	return job, done, err
}

// restoreInto writes an area's new voters to dir, as soon as the other areas have noticed its loss.
func (c *Cluster) restoreInto(ctx context.Context, dir string, via healthyVoter, area int, survivors ...int) (*restore.Result, error) {
	for began := time.Now(); ; {
		job, done, err := c.planRestore(ctx, via, area, survivors...)
		if err == nil {
			result, err := job.Run(ctx, dir)
			return result, errors.Join(err, done())
		}
		if err = errors.Join(err, done()); time.Since(began) > noticeLimit || !wait.For(ctx, time.Second) {
			return nil, err
		}
	}
}

// startFrom starts an area's members from their new directories, and waits until they are admitted.
func (c *Cluster) startFrom(ctx context.Context, dir string, via healthyVoter, area int) (err error) {
	for _, i := range membersOf(area) {
		m := c.members[i]
		if m.config, err = restore.NodeConfig(provision.Folder(dir), m.Name); err != nil {
			return err
		}
		m.restored = true
		if err := c.Start(ctx, i); err != nil {
			return err
		}
	}
	err = via.call(ctx, via.token, func(n *client.NodeCaller) error {
		res, err := n.GetTrust(ctx, &edgereelv1.GetTrustRequest{})
		if len(res.GetInvitations()) > 0 {
			return fmt.Errorf("the restored voters are still only invited: %v", res.GetInvitations())
		}
		return err
	})
	return errors.Join(err, c.Recovered(ctx, max(time.Minute, c.limit())))
}
