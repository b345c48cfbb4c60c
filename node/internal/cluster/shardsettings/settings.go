// Package shardsettings reads the settings that every shard stores for itself: operators,
// games and the approval policy. It also copies them to a new shard, because the registry
// knows neither which games an administrator has disabled, nor the changes to operators from
// before ledger version 6.
package shardsettings

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/internal/cluster/replica"
	"github.com/edgereel/edgereel/node/internal/mesh/meshcall"
	"github.com/edgereel/edgereel/wallet"
)

// Method is the mesh call to a shard's leader. Its messages are JSON.
const Method = "shard-settings"

const callTimeout = 10 * time.Second

// Service reaches the settings of all shards from any voter. All fields are required.
type Service struct {
	Node     string
	Replicas *replica.Set
	// Shards lists the shards that can have wallets.
	Shards   func() []uint32
	LeaderOf func(shard uint32) string
	Mesh     meshcall.Mesh
}

type request struct {
	Shard uint32 `json:"shard"`
	// Inherit makes the shard adopt the settings of the others.
	Inherit bool `json:"inherit,omitempty"`
}

// Read returns the settings of all shards, as the operations that would create them.
func (s Service) Read(ctx context.Context) ([][]wallet.Op, error) {
	shards := s.Shards()
	all := make([][]wallet.Op, len(shards))
	var calls errgroup.Group
	for i, shard := range shards {
		calls.Go(func() (err error) {
			if all[i], err = s.ask(ctx, request{Shard: shard}); err != nil {
				return fmt.Errorf("read the settings of shard %d: %w", shard, err)
			}
			return nil
		})
	}
	return all, calls.Wait()
}

func (s Service) ask(ctx context.Context, req request) (ops []wallet.Op, _ error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	leader := s.LeaderOf(req.Shard)
	switch leader {
	case "":
		return nil, fmt.Errorf("shard %d has no leader", req.Shard)
	case s.Node:
		return s.respond(ctx, req)
	}
	var encoded [][]byte
	body, err := json.Marshal(req)
	if err == nil {
		body, err = s.Mesh.Call(ctx, leader, Method, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &encoded)
	}
	for _, b := range encoded {
		op, err := wallet.DecodeOp(b)
		if err != nil {
			return nil, err
		}
		ops = append(ops, op)
	}
	return ops, err
}

// Serve handles Method.
func (s Service) Serve(ctx context.Context, body []byte) ([]byte, error) {
	var req request
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read the request for settings: %w", err)
	}
	ops, err := s.respond(ctx, req)
	if err != nil {
		return nil, err
	}
	var encoded [][]byte
	for _, op := range ops {
		encoded = append(encoded, wallet.EncodeOp(op))
	}
	return json.Marshal(encoded)
}

func (s Service) respond(ctx context.Context, req request) (ops []wallet.Op, _ error) {
	r := s.Replicas.Get(req.Shard)
	if r == nil || !r.Group.Leads() {
		return nil, fmt.Errorf("%s does not lead shard %d", s.Node, req.Shard)
	}
	if req.Inherit {
		return nil, s.inherit(ctx, r.Group)
	}
	meta := wallet.Meta{Actor: s.Node, Reason: fmt.Sprintf("copied from shard %d", req.Shard)}
	r.Group.View(func(sh *wallet.Shard) { ops = settingsOf(sh, meta) })
	return ops, nil
}

func settingsOf(sh *wallet.Shard, meta wallet.Meta) (ops []wallet.Op) {
	if sh.RequiresTokens() {
		ops = append(ops, &wallet.RequireTokens{Meta: meta})
	}
	for _, profile := range sh.OperatorProfiles() {
		profile.Meta = meta
		ops = append(ops, &profile)
	}
	for _, game := range sh.Games() {
		b, _ := sh.BuildsOf(game.Game)
		if b.RegistrySeq > 0 {
			ops = append(ops, &wallet.Release{
				Meta: meta, Game: b.Game, RegistrySeq: b.RegistrySeq, Enabled: b.Enabled, Live: b.Live, Canary: b.Canary,
				CanaryShareX10000: b.CanaryShareX10000, MinStakeMinor: b.MinStakeMinor, MaxStakeMinor: b.MaxStakeMinor, StakeLimits: b.StakeLimits,
			})
		}
		if b.Halted && !game.Digest.IsZero() {
			game.Meta, game.Enabled = meta, false
			ops = append(ops, &game)
		}
	}
	return ops
}
