package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
	"github.com/edgereel/edgereel/internal/reach"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport"
)

// clockLimit is how far a clock may be off before its node leads no shard.
const clockLimit = 2 * time.Second

// network opens the node's sockets and looks for the other nodes from there.
func network(ctx context.Context, cfg config.Config, wait time.Duration) []finding.Finding {
	const check = "addresses"
	creds, err := credentials(cfg)
	if err != nil {
		return nil // said already
	}
	sockets, err := node.OpenSockets(cfg)
	if err != nil {
		do := "correct `addresses` in node.yaml: they are this host's own"
		if errors.Is(err, syscall.EADDRINUSE) {
			do = "if the node runs already, `edgereel cluster status` says how it is"
		}
		return []finding.Finding{finding.Fail(check, err.Error(), do)}
	}
	defer func() { _ = sockets.Close() }()
	found := []finding.Finding{finding.Good(check, "free for the node")}
	peers := map[string]string{}
	var others []config.Peer
	for _, p := range cfg.Peers {
		if p.Node != cfg.Node {
			peers[p.Node], others = p.Mesh, append(others, p)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	players := lookTCP(ctx, sockets.PublicTCP, others)
	seen, err := reach.Look(ctx, reach.Config{Conn: sockets.Mesh, Credentials: creds, Peers: peers, Now: time.Now})
	cancel()
	open := players()
	if err != nil {
		return append(found, finding.Fail(check, err.Error(), "look at this host's network"))
	}
	for _, p := range others {
		found = append(found, peer(seen[p.Node], p, open[p.Node]))
	}
	return found
}

// cause leaves out which call it was that failed.
func cause(err error) error {
	var call *transport.CallError
	if errors.As(err, &call) && call.Err != nil {
		return call.Err
	}
	return err
}

func peer(seen reach.Peer, p config.Peer, overTCP bool) finding.Finding {
	f := finding.Finding{Check: "node " + p.Node, State: finding.Failed}
	switch {
	case seen.To == reach.Closed && seen.From == reach.Closed:
		f.Says = fmt.Sprintf("%s does not answer on UDP: %v", p.Mesh, cause(seen.Err))
		f.Do = "start the node there, or run this check there at the same time; if one runs, let UDP through the firewalls"
	case seen.To == reach.Closed:
		f.Says = fmt.Sprintf("it reaches this host, and %s does not answer: %v", p.Mesh, cause(seen.Err))
		f.Do = "let UDP through to that host, and compare its address in `peers` of node.yaml"
	case seen.From == reach.Closed:
		f.Says = fmt.Sprintf("it answers, and does not reach this host: %v", seen.Err)
		f.Do = "let UDP through to this host, and compare its address in `peers` of that node's node.yaml"
	case seen.ClockAhead.Abs()-seen.RoundTrip/2 > clockLimit:
		f.Says = fmt.Sprintf("its clock and this one are %s apart", round(seen.ClockAhead.Abs()))
		f.Do = "repair the time service of the one that is wrong: its node leads no shard"
	default:
		f.State, f.Says = finding.Fine, fmt.Sprintf("reached in %s, both ways", round(seen.RoundTrip))
		if seen.From == reach.Unknown {
			f.Says = fmt.Sprintf("reached in %s; its release does not tell whether it reaches this host", round(seen.RoundTrip))
		}
		if !overTCP {
			f.State, f.Says = finding.Warning, fmt.Sprintf("reached on UDP; %s does not answer on TCP", p.Public)
			f.Do = "let TCP through as well: it is the way of players whose network blocks UDP"
		}
	}
	return f
}

// lookTCP answers on this host's port for players, and looks for those of other nodes until
// ctx ends. The returned function waits for that and says which answered.
func lookTCP(ctx context.Context, own net.Listener, others []config.Peer) func() map[string]bool {
	open := make([]bool, len(others))
	var work sync.WaitGroup
	work.Go(func() {
		for {
			conn, err := own.Accept()
			if err != nil {
				return
			}
			_ = conn.Close()
		}
	})
	for i, p := range others {
		work.Go(func() { open[i] = answersTCP(ctx, p.Public) })
	}
	return func() map[string]bool {
		_ = own.Close()
		work.Wait()
		answered := map[string]bool{}
		for i, p := range others {
			answered[p.Node] = open[i]
		}
		return answered
	}
}

func answersTCP(ctx context.Context, address string) bool {
	for {
		dial, cancel := context.WithTimeout(ctx, 3*time.Second)
		conn, err := new(net.Dialer).DialContext(dial, "tcp", address)
		cancel()
		if err == nil {
			return conn.Close() == nil
		}
		if !wait.For(ctx, 500*time.Millisecond) {
			return false
		}
	}
}
