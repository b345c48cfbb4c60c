package peers

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/peers/reach"
	"github.com/edgereel/edgereel/transport"
)

// WireVersion is the version of the protobuf messages between nodes.
const WireVersion = 1

// MethodClock is the mesh call that returns a node's wall clock and ledger version.
const MethodClock = reach.MethodClock

// Client makes the non-Raft calls from this node's replicas to other nodes.
type Client struct {
	Node   string
	RPC    *transport.RPC
	Now    func() time.Time
	Gossip *membership.Membership
	// MaxVersion returns the highest ledger version that this node allows its groups
	// to activate.
	MaxVersion func() uint8
	// MaxRules is like MaxVersion for the rules of the registry.
	MaxRules func() uint32
	// MaxTableBytes is the size of the largest table that this node stores.
	MaxTableBytes int64
	// WrongClock reports whether a voter's clock would keep it from leading. It may be nil.
	WrongClock func(node string) bool
	// LinkedFor returns how long a voter has had no dead link.
	LinkedFor func(node string) time.Duration
}

var _ consensus.Peers = (*Client)(nil)

// Clocks returns the wall clocks of a majority of the voters in Unix milliseconds. The
// first one is this node's.
func (p *Client) Clocks(ctx context.Context, voters []string) ([]int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer cancel()
	answers := make(chan int64, len(voters))
	asked := 0
	for _, v := range voters {
		if v == p.Node {
			continue
		}
		asked++
		calls.Go(func() {
			ms, err := p.Clock(ctx, v)
			if err != nil {
				ms = 0
			}
			answers <- ms
		})
	}
	readings := []int64{p.Now().UnixMilli()}
	for range asked {
		if len(readings) > len(voters)/2 {
			break
		}
		if ms := <-answers; ms != 0 {
			readings = append(readings, ms)
		}
	}
	if len(readings) <= len(voters)/2 {
		return nil, fmt.Errorf("only %d of %d voters reported their clock", len(readings), len(voters))
	}
	return readings, nil
}

// Clock returns the clock of another node's host in Unix milliseconds.
func (p *Client) Clock(ctx context.Context, node string) (int64, error) {
	var reply edgereelv1.ClockReply
	if err := meshcall.Ask(ctx, p.RPC, node, MethodClock, &edgereelv1.ClockRequest{Version: WireVersion}, &reply); err != nil {
		return 0, err
	}
	return reply.GetUnixMs(), nil
}

// LedgerVersion returns the highest ledger version that both this node and the given
// node allow to be activated.
func (p *Client) LedgerVersion(ctx context.Context, node string) (uint8, error) {
	var reply edgereelv1.ClockReply
	if err := meshcall.Ask(ctx, p.RPC, node, MethodClock, &edgereelv1.ClockRequest{Version: WireVersion}, &reply); err != nil {
		return 0, err
	}
	// An older node that reports no ledger version supports only version 1.
	return uint8(min(max(reply.GetLedgerVersion(), 1), uint32(p.MaxVersion()))), nil
}

// TableLimit returns the size of the largest table that a node accepts.
func (p *Client) TableLimit(ctx context.Context, node string) (sizeBytes int64, err error) {
	var reply edgereelv1.ClockReply
	err = meshcall.Ask(ctx, p.RPC, node, MethodClock, &edgereelv1.ClockRequest{Version: WireVersion}, &reply)
	return reply.GetMaxTableBytes(), err
}

// RegistryRules returns the newest rules of the registry that a node, which may be this one, allows
// to be activated. A node of v0.8.0 reports 0 while it holds an upgrade.
func (p *Client) RegistryRules(ctx context.Context, node string) (uint32, error) {
	if node == p.Node {
		return p.MaxRules(), nil
	}
	var reply edgereelv1.ClockReply
	err := meshcall.Ask(ctx, p.RPC, node, MethodClock, &edgereelv1.ClockRequest{Version: WireVersion}, &reply)
	return reply.GetRegistryRules(), err
}

// Healthy returns how long a node has been alive and without a dead link. It returns 0 if the
// node should not lead because it is down, draining or low on disk space, or has a wrong clock.
func (p *Client) Healthy(node string) time.Duration {
	m, ok := p.Gossip.Member(node)
	if !ok || m.Short || !p.Up(node) || p.WrongClock != nil && p.WrongClock(node) {
		return 0
	}
	return min(time.Since(m.Since), p.LinkedFor(node))
}

// Up reports whether a node is alive and not draining. Such a node counts toward a
// quorum even if its disk is full.
func (p *Client) Up(node string) bool {
	m, ok := p.Gossip.Member(node)
	return ok && m.State == membership.StateAlive && !m.Draining
}

// ServeClock handles MethodClock.
func (p *Client) ServeClock() ([]byte, error) {
	return proto.Marshal(&edgereelv1.ClockReply{
		Version: WireVersion, UnixMs: p.Now().UnixMilli(), LedgerVersion: uint32(p.MaxVersion()), RegistryRules: p.MaxRules(),
		TableFormat: table.NewestFormat, MaxTableBytes: p.MaxTableBytes,
	})
}
