package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// This file gives a restored area's voters their places in the running cluster. They keep their
// names, so each one joins like a voter that has lost its disk, but brings its shards along.

// ClusterState is what one voter outside the area says.
type ClusterState struct {
	Status    *edgereelv1.StatusResponse
	Placement *edgereelv1.Placement
	Backup    *edgereelv1.GetBackupResponse
}

// RunningCluster makes an administrator's calls to the other areas. Each method retries by itself.
type RunningCluster interface {
	State(ctx context.Context) (ClusterState, error)
	// Invite returns the token with which Join redeems the invitation.
	Invite(ctx context.Context, invitation *edgereelv1.Invitation) (token string, err error)
	Join(ctx context.Context, token string, req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error)
	RemoveVoter(ctx context.Context, group uint32, node string) error
}

// areaPlan is an area's part of the placement.
type areaPlan struct {
	nodes []provision.Node
	// shardVoters has only the area's shards. elsewhere has the other shards of which a node is a member.
	shardVoters map[uint32][]string
	elsewhere   map[string][]uint32
}

func (p areaPlan) shards() []uint32 { return slices.Sorted(maps.Keys(p.shardVoters)) }

func (p areaPlan) names() (names []string) {
	for _, n := range p.nodes {
		names = append(names, n.Node)
	}
	return names
}

// inspect returns the area's plan and the cluster's time, or says why the area cannot be restored now.
func (a *AreaJob) inspect(ctx context.Context) (plan areaPlan, nowMS int64, _ error) {
	state, err := a.cluster.State(ctx)
	if err != nil {
		return plan, 0, fmt.Errorf("ask the other areas: %w", err)
	}
	replacedBy := cmp.Or(state.Backup.GetReplacedBy(), a.job.relatives.tree.ReplacedBy(a.cfg.Cluster))
	switch {
	case state.Status.GetCluster() != a.cfg.Cluster || state.Backup.GetSigner() != a.job.newest.Signer():
		return plan, 0, fmt.Errorf("the backup of cluster %s is not that of the running cluster %s: check --cluster and --target", a.cfg.Cluster, state.Status.GetCluster())
	case replacedBy != "":
		return plan, 0, fmt.Errorf("cluster %s has taken over from %s: pass its cluster file and --cluster-id", replacedBy, a.cfg.Cluster)
	case state.Status.GetRegistry().GetLeader() == "":
		return plan, 0, errors.New("the registry has no leader, and an area cannot be restored without it: if most of its voters are lost, restore the whole cluster")
	}
	if plan, err = a.planOf(state); err != nil {
		return plan, 0, err
	}
	for _, m := range state.Status.GetMembers() {
		if m.GetState() == "alive" && slices.Contains(plan.names(), m.GetNode()) {
			return plan, 0, fmt.Errorf("%s is running: stop every voter of area %s, and repeat the command when `edgereel cluster status` shows that", m.GetNode(), a.cfg.Area)
		}
	}
	return plan, state.Backup.GetNowMs(), nil
}

func (a *AreaJob) planOf(state ClusterState) (areaPlan, error) {
	plan := areaPlan{shardVoters: map[uint32][]string{}, elsewhere: map[string][]uint32{}}
	hosts, areas := state.Placement.GetHosts(), placement.Areas{}
	for _, h := range hosts {
		if h.GetArea() != "" {
			areas[h.GetRegion()] = h.GetArea()
		}
	}
	var voters []string
	for _, s := range state.Placement.GetShards() {
		if areas[s.GetHomeRegion()] == a.cfg.Area {
			plan.shardVoters[s.GetShard()], voters = s.GetVoters(), append(voters, s.GetVoters()...)
			continue
		}
		for _, node := range slices.Concat(s.GetVoters(), s.GetJoining()) {
			plan.elsewhere[node] = append(plan.elsewhere[node], s.GetShard())
		}
	}
	if len(voters) == 0 {
		return plan, fmt.Errorf("the cluster has no shards in an area %q; its areas are %q", a.cfg.Area, areas.Names())
	}
	stored, _, err := a.job.StoredPlan()
	if err != nil && !errors.Is(err, ErrNoPlan) {
		return plan, err
	}
	for _, h := range hosts {
		if !slices.Contains(voters, h.GetNode()) {
			continue
		}
		if h.GetArea() != a.cfg.Area {
			return plan, fmt.Errorf("%s is outside area %s, and still votes in one of its shards: finish the rebalance, or restore the whole cluster", h.GetNode(), a.cfg.Area)
		}
		node, err := a.describe(h, stored, state.Status)
		if err != nil {
			return plan, err
		}
		plan.nodes = append(plan.nodes, node)
	}
	return plan, nil
}

// describe returns a voter's address and settings, from the stored plan if that has them.
func (a *AreaJob) describe(h *edgereelv1.PlacementHost, stored provision.Plan, status *edgereelv1.StatusResponse) (provision.Node, error) {
	old, err := a.job.settings()
	node := provision.Node{Peer: config.Peer{Node: h.GetNode(), Region: h.GetRegion()}}
	if i := slices.IndexFunc(stored.Nodes, func(n provision.Node) bool { return n.Node == h.GetNode() }); i >= 0 {
		node = stored.Nodes[i]
	}
	for _, m := range status.GetMembers() {
		if m.GetNode() == h.GetNode() {
			node.Public = cmp.Or(node.Public, m.GetApiAddress())
		}
	}
	if err == nil && node.Public == "" {
		err = fmt.Errorf("neither the backup nor the cluster knows the address of %s", h.GetNode())
	}
	cfg := &node.Config
	cfg.Storage, cfg.SeamlessWallets, cfg.Telemetry, cfg.Traffic = old.Storage, old.SeamlessWallets, old.Telemetry, old.Traffic
	return node, err
}

// joinVoters gives each voter new keys, which revokes those of its old host. Only then does the
// voter leave the groups of which it has no replica any more, so that no old host can rejoin them.
func (r *run) joinVoters(ctx context.Context) error {
	for _, n := range r.plan.Nodes {
		if err := r.joinVoter(ctx, n); err != nil {
			return fmt.Errorf("join %s: %w", n.Node, err)
		}
	}
	for _, n := range r.plan.Nodes {
		for _, group := range append(slices.Clone(r.area.elsewhere[n.Node]), backup.Registry) {
			if err := r.area.cluster.RemoveVoter(ctx, group, n.Node); err != nil {
				return fmt.Errorf("remove the old %s from %s: %w", n.Node, placement.GroupName(group), err)
			}
		}
	}
	return nil
}

func (r *run) joinVoter(ctx context.Context, n provision.Node) error {
	token, err := r.area.cluster.Invite(ctx, &edgereelv1.Invitation{Node: n.Node, Region: n.Region, Role: string(config.RoleVoter), Address: n.Public})
	if err != nil {
		return err
	}
	host := keystore.Host{Folder: r.folder.Node(n.Node), Cluster: r.cfg.Cluster, Node: n.Node}
	_, err = host.Join(func(req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) {
		req.HasData = true // it keeps its votes in the area's shards
		res, err := r.area.cluster.Join(ctx, token, req)
		if err != nil {
			return nil, err
		}
		r.trustRecords = append(r.trustRecords, res.GetRecord())
		res.Files[keystore.ConfigFile], err = withHostSettings(res.GetFiles()[keystore.ConfigFile], n)
		return res, err
	})
	return err
}

// withHostSettings adds to a joining node's configuration what a join leaves to the administrator.
func withHostSettings(text []byte, n provision.Node) ([]byte, error) {
	var cfg config.Config
	if err := yamledit.Unmarshal(text, &cfg); err != nil {
		return nil, fmt.Errorf("read the configuration that the cluster sent: %w", err)
	}
	old := n.Config
	cfg.Storage, cfg.SeamlessWallets, cfg.Telemetry, cfg.Traffic = old.Storage, old.SeamlessWallets, old.Telemetry, old.Traffic
	cfg.RestoredFrom = append(cfg.RestoredFrom, old.RestoredFrom...)
	cfg.Addresses = cmp.Or(old.Addresses, cfg.Addresses)
	if old.Browser.Address != "" {
		cfg.Browser = old.Browser
	}
	return yaml.Marshal(cfg)
}

// finishVoters gives every voter the records that stop all the old hosts, whichever joined last.
func (r *run) finishVoters(context.Context) error {
	for _, n := range r.plan.Nodes {
		cfg, err := r.folder.Load(n.Node)
		if err != nil {
			return err
		}
		keys, err := keystore.Open(&cfg, r.cfg.Now, r.cfg.Rand)
		if err != nil {
			return err
		}
		for _, record := range r.trustRecords {
			err = errors.Join(err, keys.UpdateRecord(record, keystore.FromCache))
		}
		if err := errors.Join(err, keys.SaveRecord(), r.relatives.tree.Save(cfg.Data), r.owed.Save(cfg.Data)); err != nil {
			return fmt.Errorf("write the data directory of %s: %w", n.Node, err)
		}
	}
	return nil
}
