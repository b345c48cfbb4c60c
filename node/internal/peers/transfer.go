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
	"github.com/edgereel/edgereel/internal/replica"
	"github.com/edgereel/edgereel/node/internal/meshcall"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/wallet"
)

// MethodHas is the mesh call by which a leader finds a voter that has what it
// lacks itself.
const MethodHas = "has"

// TransferTimeout bounds looking for another leader, since requests wait.
const TransferTimeout = 2 * time.Second

// TransferRetryInterval is how often a node with little room tries again to have its shards led by
// one that has more.
const TransferRetryInterval = 5 * time.Second

// TransferTargets lists the other voters that are well and have not said that their disk is
// nearly full.
func (p *Client) TransferTargets(voters []string) (targets []string) {
	for _, v := range voters {
		if v != p.Node && p.Healthy(v) > 0 {
			targets = append(targets, v)
		}
	}
	return targets
}

// TransferIfMissing gives leadership of a shard to a voter that has what this one lacks. If
// none has it, this node leads on, and only what needs it is refused.
func (p *Client) TransferIfMissing(ctx context.Context, r *replica.Replica, missing []leader.Lack, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, TransferTimeout)
	defer cancel()
	for _, lack := range missing {
		log := log.With("shard", r.Shard, "module", lack.Module.String(), "seed_key", lack.SeedKey)
		targets := p.votersWith(ctx, r.Group.Voters(), lack)
		if len(targets) == 0 {
			log.Error("no voter has what a player needs: the shard leads on without it")
			continue
		}
		err := r.Group.GiveTo(ctx, targets...)
		log.Warn("leadership goes to a voter that has what this one lacks", "voters", targets, "error", err)
		return
	}
}

// votersWith asks the other voters at once. One of a build that does not know the
// question counts only where no other has the thing: it may have it.
func (p *Client) votersWith(ctx context.Context, voters []string, lack leader.Lack) []string {
	var sure, perhaps []string
	var mu sync.Mutex // guards both
	var asking sync.WaitGroup
	for _, v := range voters {
		if v == p.Node {
			continue
		}
		asking.Go(func() {
			has, err := p.Has(ctx, v, lack)
			mu.Lock()
			defer mu.Unlock()
			if meshcall.OlderBuild(err) {
				perhaps = append(perhaps, v)
			} else if has && err == nil {
				sure = append(sure, v)
			}
		})
	}
	asking.Wait()
	if len(sure) == 0 {
		return perhaps
	}
	return sure
}

func (p *Client) Has(ctx context.Context, node string, lack leader.Lack) (bool, error) {
	req := &edgereelv1.HasRequest{Version: WireVersion, SeedKey: lack.SeedKey}
	if !lack.Module.IsZero() {
		req.ModuleDigest, req.MeterVersion, req.FuelPerStep = lack.Module[:], uint32(lack.MeterVersion), lack.FuelPerStep
	}
	var reply edgereelv1.HasReply
	err := meshcall.Ask(ctx, p.RPC, node, MethodHas, req, &reply)
	return reply.GetHas(), err
}

// ServeHas tells another node what this one has.
func ServeHas(modules rounds.Modules, ring *seeds.Ring, body []byte) ([]byte, error) {
	var req edgereelv1.HasRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read the question: %w", err)
	}
	has := true
	if digest := req.GetModuleDigest(); len(digest) > 0 {
		has = len(digest) == len(wallet.Hash{}) && rounds.Check(modules, wallet.Hash(digest), uint16(req.GetMeterVersion()), req.GetFuelPerStep()) == nil
	}
	if key := req.GetSeedKey(); key != "" {
		has = has && ring != nil && slices.Contains(ring.KeyIDs(), key)
	}
	return proto.Marshal(&edgereelv1.HasReply{Version: WireVersion, Has: has})
}
