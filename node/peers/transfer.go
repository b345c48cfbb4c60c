package peers

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// MethodHas is the mesh call that asks whether a node has a game module, a seed key or files.
const MethodHas = "has"

// TransferTimeout limits a leadership transfer. It is short because requests wait
// meanwhile.
const TransferTimeout = 2 * time.Second

// TransferRetryInterval is the pause between transfer attempts by a node that should
// not lead.
const TransferRetryInterval = 5 * time.Second

// TransferTargets returns the other voters that are healthy and not low on disk space.
func (p *Client) TransferTargets(voters []string) (targets []string) {
	for _, v := range voters {
		if v != p.Node && p.Healthy(v) > 0 {
			targets = append(targets, v)
		}
	}
	return targets
}

// TransferIfMissing transfers leadership of a shard to a voter that has a module or
// seed key that this node lacks. If no voter has it, this node remains the leader and
// rejects only the calls that need it.
func (p *Client) TransferIfMissing(ctx context.Context, r *replica.Replica, missing []leader.Lack, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, TransferTimeout)
	defer cancel()
	for _, lack := range missing {
		log := log.With("shard", r.Shard, "module", lack.Module.String(), "seed_key", lack.SeedKey)
		targets := p.votersWith(ctx, r.Group.Voters(), lack)
		if len(targets) == 0 {
			log.Error("no voter has a module or seed key that a player needs; this node remains the leader")
			continue
		}
		err := r.Group.GiveTo(ctx, targets...)
		log.Warn("transferring leadership to a voter that has a missing module or seed key", "voters", targets, "error", err)
		return
	}
}

// votersWith asks the other voters in parallel and returns those that have the module
// or key.
func (p *Client) votersWith(ctx context.Context, voters []string, lack leader.Lack) []string {
	var sure []string
	var mu sync.Mutex // guards sure
	var asking sync.WaitGroup
	for _, v := range voters {
		if v == p.Node {
			continue
		}
		asking.Go(func() {
			has, err := p.Has(ctx, v, lack)
			mu.Lock()
			defer mu.Unlock()
			if has && err == nil {
				sure = append(sure, v)
			}
		})
	}
	asking.Wait()
	return sure
}

// Has asks a node whether it has a module or seed key.
func (p *Client) Has(ctx context.Context, node string, lack leader.Lack) (bool, error) {
	req := &edgereelv1.HasRequest{Version: WireVersion, SeedKey: lack.SeedKey}
	if !lack.Module.IsZero() {
		req.ModuleDigest, req.MeterVersion, req.FuelPerStep = lack.Module[:], uint32(lack.MeterVersion), lack.FuelPerStep
	}
	var reply edgereelv1.HasReply
	err := meshcall.Ask(ctx, p.RPC, node, MethodHas, req, &reply)
	return reply.GetHas(), err
}

// HasBlobs reports whether a node has stored all the files.
func (p *Client) HasBlobs(ctx context.Context, node string, digests [][]byte) (bool, error) {
	var reply edgereelv1.HasReply
	err := meshcall.Ask(ctx, p.RPC, node, MethodHas, &edgereelv1.HasRequest{Version: WireVersion, Blobs: digests}, &reply)
	return reply.GetHas(), err
}

// Modules are a node's loaded games.
type Modules interface {
	rounds.Modules
	WantPlayed(digest wallet.Hash) bool
}

// ServeHas handles MethodHas. It starts loading a retired version, because the caller is about to
// need it. ring is nil on a node without seed keys.
func ServeHas(modules Modules, ring *seeds.Ring, store *blobs.Store, body []byte) ([]byte, error) {
	var req edgereelv1.HasRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	has := true
	if digest := req.GetModuleDigest(); len(digest) > 0 {
		has = len(digest) == len(wallet.Hash{}) && rounds.Check(modules, wallet.Hash(digest), uint16(req.GetMeterVersion()), req.GetFuelPerStep()) == nil
		if !has && len(digest) == len(wallet.Hash{}) {
			modules.WantPlayed(wallet.Hash(digest))
		}
	}
	if key := req.GetSeedKey(); key != "" {
		has = has && ring != nil && slices.Contains(ring.KeyIDs(), key)
	}
	for _, digest := range req.GetBlobs() {
		has = has && len(digest) == len(blobs.Digest{}) && store.Has(blobs.Digest(digest))
	}
	return proto.Marshal(&edgereelv1.HasReply{Version: WireVersion, Has: has})
}
