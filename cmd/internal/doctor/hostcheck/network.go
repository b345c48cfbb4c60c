package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/peers/reach"
	"github.com/edgereel/edgereel/transport"
)

// clockLimit is the clock skew above which a running cluster raises an alert.
const clockLimit = 2 * time.Second

// network binds the node's addresses and tests connectivity to the other nodes.
func network(ctx context.Context, cfg config.Config, wait time.Duration) []finding.Finding {
	const check = "addresses"
	creds, err := credentials(cfg)
	if err != nil {
		return nil // the certificate check reports this error
	}
	sockets, err := node.OpenSockets(cfg)
	if err != nil {
		do := "correct `addresses` in node.yaml: they must belong to this host"
		if errors.Is(err, syscall.EADDRINUSE) {
			do = "if the node is already running, check it with `edgereel cluster status`"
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
	players := probeTCP(ctx, sockets.PublicTCP, others)
	seen, err := reach.Look(ctx, reach.Config{Conn: sockets.Mesh, Credentials: creds, Peers: peers, Now: time.Now})
	cancel()
	open := players()
	if err != nil {
		return append(found, finding.Fail(check, err.Error(), "check this host's network configuration"))
	}
	for _, p := range others {
		found = append(found, peer(seen[p.Node], p, open[p.Node]))
	}
	return found
}

// cause strips the transport.CallError wrapper from err.
func cause(err error) error {
	var call *transport.CallError
	if errors.As(err, &call) && call.Err != nil {
		return call.Err
	}
	return err
}

func peer(seen reach.Peer, p config.Peer, overTCP bool) finding.Finding {
	f := finding.Finding{Check: "node " + p.Node, State: finding.Failed}
	var lookup *net.DNSError
	switch {
	case seen.To == reach.Closed && errors.As(seen.Err, &lookup):
		f.Says = fmt.Sprintf("this host cannot look up its name in DNS: %v", lookup)
		f.Do = "check this host's name servers, that DNS record, and the name in `peers` of node.yaml"
	case seen.To == reach.Closed && seen.From == reach.Closed:
		f.Says = fmt.Sprintf("%s does not respond on UDP: %v", p.Mesh, cause(seen.Err))
		f.Do = "start the node there, or run this check there at the same time; if the node is running, allow UDP through the firewalls"
	case seen.To == reach.Closed:
		f.Says = fmt.Sprintf("it reaches this host, but %s does not respond: %v", p.Mesh, cause(seen.Err))
		f.Do = "allow UDP through the firewall to that host, and check its address in `peers` of node.yaml"
	case seen.From == reach.Closed:
		f.Says = fmt.Sprintf("it responds, but does not reach this host: %v", seen.Err)
		f.Do = "allow UDP through the firewall to this host, and check its address in `peers` of that node's node.yaml"
	case seen.ClockAhead.Abs()-seen.RoundTrip/2 > clockLimit:
		f.Says = fmt.Sprintf("its clock and this one are %s apart", round(seen.ClockAhead.Abs()))
		f.Do = "fix time synchronisation on the host with the wrong clock: a voter that is 10s off cannot lead shards"
	default:
		f.State, f.Says = finding.Fine, fmt.Sprintf("reached in %s, both ways", round(seen.RoundTrip))
		if !overTCP {
			f.State, f.Says = finding.Warning, fmt.Sprintf("reached on UDP; %s does not respond on TCP", p.Public)
			f.Do = "allow TCP through the firewall too: it is the fallback for players whose network blocks UDP"
		}
	}
	return f
}

// probeTCP accepts connections on this host's public TCP port, and dials the public
// ports of the other nodes until they respond or ctx is done. The returned function
// waits for the dials and reports which nodes responded.
func probeTCP(ctx context.Context, own net.Listener, others []config.Peer) func() map[string]bool {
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
