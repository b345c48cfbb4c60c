// Package previewdraws lets `edgereel studio preview` play a chosen round with play money.
//
// No real node can use it (PROTOCOL 13). The package is internal, no setting or call leads to it,
// and a node that is given a Dealer does not start unless CheckNode accepts its configuration.
package previewdraws

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/wallet"
)

// Cluster is the name of a preview's cluster.
const Cluster = "preview"

// ErrRealNode means that a node was given chosen draws, although it is not a preview.
var ErrRealNode = errors.New("only a preview can play chosen draws: a single node without data that listens on loopback")

// CheckNode returns ErrRealNode if the node could have existing wallets, peers or remote players.
func CheckNode(cfg *config.Config) error {
	hasPeers := slices.ContainsFunc(cfg.Peers, func(p config.Peer) bool { return p.Node != cfg.Node })
	if cfg.Cluster != Cluster || hasPeers || cfg.Registry.Join || !slices.Equal(cfg.Registry.Voters, []string{cfg.Node}) {
		return ErrRealNode
	}
	for _, address := range []string{cfg.Addresses.Public, cfg.Addresses.Mesh, cfg.Addresses.Admin, cfg.Browser.Address} {
		if at, err := netip.ParseAddrPort(address); err != nil || !at.Addr().IsLoopback() {
			return ErrRealNode
		}
	}
	if files, err := os.ReadDir(cfg.Data); len(files) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return ErrRealNode
	}
	return nil
}

// Dealer gives every round of one mode the same draws. It is safe for concurrent use.
type Dealer struct {
	round roundscript.Round

	mu     sync.Mutex
	opened map[wallet.Ref]uint64 // nonce of the first step of each session's latest round
}

// New returns a Dealer for a whole round.
func New(round roundscript.Round) *Dealer {
	return &Dealer{round: round, opened: map[wallet.Ref]uint64{}}
}

// Player returns the replacement of gamelogic.Game.Play for one step. The step gets the script's
// draws whichever move the player makes, and random ones where those do not fit.
func (d *Dealer) Player(session wallet.Ref, nonce uint64) func(gamelogic.Game, context.Context, gamelogic.Step) (gamelogic.Outcome, error) {
	return func(g gamelogic.Game, ctx context.Context, s gamelogic.Step) (gamelogic.Outcome, error) {
		d.mu.Lock()
		if len(s.State) == 0 {
			d.opened[session] = nonce
		}
		index := nonce - d.opened[session]
		d.mu.Unlock()
		if s.Mode == d.round.Mode && index < uint64(len(d.round.Steps)) {
			s.Draws = gamelogic.NewScript().StepFunc(d.round.Steps[index].Source(rand.Uint32N))
		}
		return g.Play(ctx, s)
	}
}
