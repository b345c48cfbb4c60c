package shipper

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// NodeKeys builds the key bundle from a voter's key store. mu guards the cached result.
type NodeKeys struct {
	Store          *keystore.Store
	SegmentRecords uint32
	// Config returns the settings in force. A reload replaces the pointer.
	Config func() *config.Config
	// Placement must not lag behind the local replica of the registry.
	Placement func() *placement.Placement
	// Voters returns the cluster's current voters, with the addresses that gossip knows.
	Voters func() []config.Peer

	mu           sync.Mutex
	cfg          *config.Config
	view         *keystore.View
	placementSeq uint64
	voters       []config.Peer
	bundle       *backup.Keys
	err          error
}

// Bundle implements [Keys]. It fails while this node lacks a key that is in use.
func (n *NodeKeys) Bundle() (*backup.Keys, error) {
	voters := n.Voters()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.completeAddresses(voters)
	if cfg, v, p := n.Config(), n.Store.View(), n.Placement(); cfg != n.cfg || v != n.view || p.Seq != n.placementSeq || !slices.Equal(voters, n.voters) {
		n.cfg, n.view, n.placementSeq, n.voters = cfg, v, p.Seq, voters
		n.bundle, n.err = n.build(v, p)
	}
	return n.bundle, n.err
}

func (n *NodeKeys) build(v *keystore.View, p *placement.Placement) (*backup.Keys, error) {
	files, record, secrets := v.SharedKeys(), v.Record(), v.NeededSecrets()
	k := &backup.Keys{Rotated: map[string][]byte{}, KeyIDs: files.Ring.KeyIDs(), TrustSeq: record.Seq, SegmentRecords: n.SegmentRecords}
	for _, key := range record.Keys {
		switch secret := secrets[key.ID]; {
		case key.Kind == keystore.KindAuthority:
		case secret != nil:
			k.Rotated[key.ID] = secret
			if key.Kind != keystore.KindTokens && key.State != keystore.Staged {
				k.KeyIDs = append(k.KeyIDs, key.ID)
			}
		case key.State == keystore.Active:
			// A former key is not required here, because a recovery may have lost it
			// for good, and that must not stop the backup.
			return nil, fmt.Errorf("this node does not have the active %s key %s; if no voter has it, rotate the key", key.Kind, key.ID)
		}
	}
	slices.Sort(k.KeyIDs)
	cfg := n.cfg
	settings := config.Config{
		Version: cfg.Version, Cluster: cfg.Cluster, Registry: config.Registry{Voters: cfg.Registry.Voters},
		Operators: cfg.Operators, Limits: cfg.Limits, CORS: cfg.CORS, Traffic: cfg.Traffic, Raft: cfg.Raft,
		Browser: config.Browser{GamesURL: cfg.Browser.GamesURL}, Analytics: cfg.Analytics.Inherited(), SlotsPerShard: cfg.SlotsPerShard,
		RestoredFrom: cfg.RestoredFrom, Backup: config.Backup{IntervalSeconds: cfg.Backup.IntervalSeconds},
		Storage: cfg.Storage, SeamlessWallets: cfg.SeamlessWallets, ReleaseChecks: cfg.ReleaseChecks, Telemetry: cfg.Telemetry,
	}
	// The bundle ignores the current voters, so that a move does not change it.
	for _, s := range cfg.Shards {
		if s.Join = false; p.Group(s.ID) != nil {
			s.Home = p.Group(s.ID).Home
		}
		settings.Shards = append(settings.Shards, s)
	}
	for _, s := range p.Serving() {
		if s.Added() {
			k.Added = append(k.Added, backup.AddedShard{ID: s.ID, Home: s.Home, Slots: s.Slots})
		}
	}
	k.Shards = slices.Sorted(slices.Values(p.ServingIDs()))
	k.Authority = v.ExportAuthority()
	var errs [6]error
	k.Seeds, errs[0] = files.Ring.Encode()
	k.Directory, errs[1] = files.Directory.Encode()
	k.Tokens, errs[2] = files.Tokens.Encode()
	k.TrustRecord, errs[3] = json.Marshal(record)
	k.Settings, errs[4] = yaml.Marshal(settings)
	k.Plan, errs[5] = n.plan(v, p.Areas)
	return k, errors.Join(errs[:]...)
}

// completeAddresses gives a voter that is down its last known address.
func (n *NodeKeys) completeAddresses(voters []config.Peer) {
	for i, p := range voters {
		listed, _ := n.Store.Config().Peer(p.Node)
		if p.Public == "" {
			last, _ := config.Config{Peers: n.voters}.Peer(p.Node)
			p = cmp.Or(last, listed, p)
		}
		p.Browser = listed.Browser
		voters[i] = p
	}
}

// plan takes edges only from node.yaml. An edge can claim any address in gossip, and a restore
// would issue a certificate for it.
func (n *NodeKeys) plan(v *keystore.View, areas placement.Areas) ([]byte, error) {
	cfg, nodes := n.cfg, slices.Clone(n.voters)
	var voters []string
	for _, p := range nodes {
		voters = append(voters, p.Node)
	}
	for _, p := range cfg.Peers {
		if voted, _ := v.Votes(p.Node); !voted && !v.Out(p.Node) && !slices.Contains(voters, p.Node) {
			nodes = append(nodes, p)
		}
	}
	for i, p := range nodes {
		nodes[i].Area = areas[p.Region]
	}
	return provision.StoredPlan(cfg, nodes, voters)
}
