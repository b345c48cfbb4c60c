package node

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/config"
)

// newModuleHost creates the host of the node's games, and reports what is wrong with its engine.
//
// If the compiler fails its self-test, the node still needs the games' manifests and must not
// give auditors wrong replays, so it gets the interpreter. If that fails too, the fault is not
// the compiler's, and the node cannot be trusted with the ledger either.
func (n *Node) newModuleHost(cacheDir string) (*gamelogic.Host, error) {
	host, err := n.opts.NewHost(n.ctx, gamelogic.HostConfig{CompileCacheDir: cacheDir})
	if n.failedSelfTest = errors.Is(err, gamelogic.ErrSelfTest); n.failedSelfTest {
		n.log.Error("the compiler computes wrong outcomes on this host, so this node leaves play to the other voters", "error", err)
		host, err = n.opts.NewHost(n.ctx, gamelogic.HostConfig{Interpreter: true})
	}
	if err != nil {
		return nil, err
	}
	fellBack := host.Interprets() && !n.failedSelfTest
	if fellBack {
		n.log.Warn("games run in the interpreter, which takes at least 20 times the CPU time: allow executable memory (systemd's MemoryDenyWriteExecute forbids it), and on amd64 use a CPU with SSE4.1")
	}
	n.tel.Metrics.Engine(n.failedSelfTest, fellBack)
	return host, nil
}

// drainIfFaulty keeps a voter whose compiler failed its self-test from leading (PROTOCOL 12). It
// still votes, so the cluster keeps its quorums, but no upgrade counts on it to take over.
func (n *Node) drainIfFaulty() {
	if !n.failedSelfTest || !n.cfg.HasRole(config.RoleVoter) {
		return
	}
	n.runUntilClose("drain after the self-test", func(ctx context.Context) {
		if err := n.drainNode(ctx); err != nil && ctx.Err() == nil {
			n.log.Warn("drained with errors", "error", err)
		}
	})
}
