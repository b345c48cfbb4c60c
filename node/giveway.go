package node

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/internal/meshcall"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/wallet"
)

// methodHas is the mesh call by which a leader finds a voter that has what it
// lacks itself.
const methodHas = "has"

// giveWayTimeout bounds looking for another leader, since requests wait.
const giveWayTimeout = 2 * time.Second

// giveWay gives leadership of a shard to a voter that has what this one lacks. If
// none has it, this node leads on, and only what needs it is refused.
func (p *peers) giveWay(ctx context.Context, r *replica, s *leader.Service, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, giveWayTimeout)
	defer cancel()
	for _, lack := range s.Overdue() {
		log := log.With("shard", r.shard.ID, "module", lack.Module.String(), "seed_key", lack.SeedKey)
		heirs := p.having(ctx, r.group.Voters(), lack)
		if len(heirs) == 0 {
			log.Error("no voter has what a player needs: the shard leads on without it")
			continue
		}
		err := r.group.GiveTo(ctx, heirs...)
		log.Warn("leadership goes to a voter that has what this one lacks", "voters", heirs, "error", err)
		return
	}
}

// having asks the other voters at once. One of a build that does not know the
// question counts only where no other has the thing: it may have it.
func (p *peers) having(ctx context.Context, voters []string, lack leader.Lack) []string {
	var sure, perhaps []string
	var mu sync.Mutex // guards both
	var asking sync.WaitGroup
	for _, v := range voters {
		if v == p.node {
			continue
		}
		asking.Go(func() {
			has, err := p.has(ctx, v, lack)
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

func (p *peers) has(ctx context.Context, node string, lack leader.Lack) (bool, error) {
	req := &edgereelv1.HasRequest{Version: peerVersion, SeedKey: lack.SeedKey}
	if !lack.Module.IsZero() {
		req.ModuleDigest, req.MeterVersion, req.FuelPerStep = lack.Module[:], uint32(lack.MeterVersion), lack.FuelPerStep
	}
	var reply edgereelv1.HasReply
	err := meshcall.Ask(ctx, p.rpc, node, methodHas, req, &reply)
	return reply.GetHas(), err
}

// serveHas tells another node what this one has.
func (n *Node) serveHas(body []byte) ([]byte, error) {
	var req edgereelv1.HasRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read the question: %w", err)
	}
	has := true
	if digest := req.GetModuleDigest(); len(digest) > 0 {
		has = len(digest) == len(wallet.Hash{}) && rounds.Check(n.releases, wallet.Hash(digest), uint16(req.GetMeterVersion()), req.GetFuelPerStep()) == nil
	}
	if key := req.GetSeedKey(); key != "" {
		ring := n.keys.View().Ring
		has = has && ring != nil && slices.Contains(ring.KeyIDs(), key)
	}
	return proto.Marshal(&edgereelv1.HasReply{Version: peerVersion, Has: has})
}
