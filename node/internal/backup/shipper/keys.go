package shipper

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/cluster/keystore"
	"github.com/edgereel/edgereel/internal/cluster/placement"
	"github.com/edgereel/edgereel/node/config"
)

// NodeKeys builds the key bundle from a voter's key store. mu guards the cached result.
type NodeKeys struct {
	Store          *keystore.Store
	SegmentRecords uint32
	// Placement must not lag behind the local replica of the registry.
	Placement func() *placement.Placement

	mu           sync.Mutex
	view         *keystore.View
	placementSeq uint64
	bundle       *backup.Keys
	err          error
}

// Bundle implements [Keys]. It fails while this node lacks a key that is in use.
func (n *NodeKeys) Bundle() (*backup.Keys, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if v, p := n.Store.View(), n.Placement(); v != n.view || p.Seq != n.placementSeq {
		n.view, n.placementSeq = v, p.Seq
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
	cfg := n.Store.Config()
	settings := config.Config{
		Version: cfg.Version, Cluster: cfg.Cluster, Registry: config.Registry{Voters: cfg.Registry.Voters},
		Operators: cfg.Operators, Limits: cfg.Limits, CORS: cfg.CORS, Traffic: cfg.Traffic, Raft: cfg.Raft,
		Browser: config.Browser{GamesURL: cfg.Browser.GamesURL}, Analytics: cfg.Analytics.Inherited(), SlotsPerShard: cfg.SlotsPerShard,
		RestoredFrom: cfg.RestoredFrom, Backup: config.Backup{IntervalSeconds: cfg.Backup.IntervalSeconds},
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
	var errs [5]error
	k.Seeds, errs[0] = files.Ring.Encode()
	k.Directory, errs[1] = files.Directory.Encode()
	k.Tokens, errs[2] = files.Tokens.Encode()
	k.TrustRecord, errs[3] = json.Marshal(record)
	k.Settings, errs[4] = yaml.Marshal(settings)
	return k, errors.Join(errs[:]...)
}
