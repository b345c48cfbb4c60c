// Package settingsync commits the settings that package shardsettings finds missing in a running
// shard. [Reconciler] takes them from the registry. [Service] copies them to an added shard from
// the other shards, because the registry knows neither halts, quarantines and blocks, nor the
// changes to operators from before ledger version 6.
package settingsync

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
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
	// Count returns about how many operators and games there are.
	Count func() int
}

type request struct {
	selection

	Shard uint32 `json:"shard"`
	// Inherit makes the shard adopt the settings of the others.
	Inherit bool `json:"inherit,omitempty"`
	// BlocksAfter selects the next page of player blocks after this lookup digest, in place of
	// the other settings.
	BlocksAfter []byte `json:"blocks_after,omitempty"`
	// Owed makes the shard give these wallets their blocks.
	Owed []shardsettings.OwedBlock `json:"owed,omitempty"`
}

// Read returns each shard's approval policy and operators. It may omit everything of an operator's
// Settings but Revision, Currencies and SeamlessCluster. After an error, it still returns what the other shards have.
func (s Service) Read(ctx context.Context) ([]shardsettings.Settings, error) {
	return s.read(ctx, s.Shards(), selection{Brief: true})
}

// Profile returns an operator's whole profile. It returns nil without an error only if every shard lacks it.
func (s Service) Profile(ctx context.Context, operator string) (*wallet.Operator, error) {
	all, err := s.read(ctx, s.Shards(), selection{Operator: operator})
	return shardsettings.Merge(all...).Operators[operator], err
}

func (s Service) read(ctx context.Context, shards []uint32, some selection) ([]shardsettings.Settings, error) {
	all := make([]shardsettings.Settings, len(shards))
	var calls errgroup.Group
	for i, shard := range shards {
		calls.Go(func() error {
			ops, err := s.ask(ctx, request{Shard: shard, selection: some})
			if err == nil {
				all[i], err = shardsettings.FromOps(ops)
			}
			if err != nil {
				return fmt.Errorf("read the settings of shard %d: %w", shard, err)
			}
			return nil
		})
	}
	return all, calls.Wait()
}

func (s Service) ask(ctx context.Context, req request) (ops []wallet.Op, _ error) {
	ctx, cancel := stall.WithTimeout(ctx, callTimeout)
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

func (s Service) respond(ctx context.Context, req request) (_ []wallet.Op, err error) {
	r := s.Replicas.Get(req.Shard)
	if r == nil {
		return nil, fmt.Errorf("%s has no replica of shard %d", s.Node, req.Shard)
	}
	shard := r.Group
	if err := shard.AwaitLead(ctx); err != nil {
		return nil, fmt.Errorf("%s does not lead shard %d: %w", s.Node, req.Shard, err)
	}
	var settings shardsettings.Settings
	switch blocks := len(req.BlocksAfter) == len(wallet.Hash{}); {
	case len(req.Owed) > 0:
		return nil, s.adoptOwed(ctx, shard, req.Owed)
	case req.Inherit && blocks:
		return s.inheritBlocks(ctx, shard, req.BlocksAfter)
	case req.Inherit:
		return nil, s.inherit(ctx, shard, req)
	case blocks:
		shard.View(func(sh *wallet.Shard) {
			settings.Players, err = sh.PlayerBlocksAfter(wallet.Hash(req.BlocksAfter), pagePlayers)
		})
		if err != nil {
			return nil, err
		}
		return blocksPage(settings.Players, s.copied())
	}
	shard.View(func(sh *wallet.Shard) { settings = req.of(sh) })
	return settings.Ops(s.copied())
}
