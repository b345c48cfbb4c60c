package transport

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
)

// The side that dials names its process in the TLS server name, as "ID.edgereel", and the side
// that accepts appends its own to its greeting. Neither costs a round trip.
const (
	meshServerName = "edgereel"
	// probeServerName asks only for the greeting. The dialer is neither judged nor served.
	probeServerName = "edgereel-probe"
)

// processInfo is what a process says about itself.
type processInfo struct {
	id string
	// starting is true until a peer has accepted the process and its data has been verified.
	starting bool
}

func (p processInfo) serverName() string { return strings.TrimPrefix(p.id+"."+meshServerName, ".") }

func (p processInfo) appendTo(greeting []byte) []byte {
	var starting byte
	if p.starting {
		starting = 1
	}
	return append(append(greeting, starting, byte(len(p.id))), p.id...)
}

func readProcessInfo(r io.Reader) (processInfo, error) {
	var head [2]byte
	_, err := io.ReadFull(r, head[:])
	if err == io.EOF { // the greeting of a release that is too old ends here, and the node must be able to ask for its version
		return processInfo{}, nil
	}
	id := make([]byte, head[1])
	if err == nil {
		_, err = io.ReadFull(r, id)
	}
	if err != nil {
		return processInfo{}, fmt.Errorf("read the peer's process ID: %w", err)
	}
	return processInfo{id: string(id), starting: head[0] == 1}, nil
}

// greet judges the process that has dialed a mesh connection, and accepts it. It returns false
// if the connection must not be served.
func (c *Conn) greet() bool {
	if c.Err() != nil { // it waited for Run, and its process may have been replaced since
		return false
	}
	e, name := c.endpoint, c.quic.ConnectionState().TLS.ServerName
	if name == probeServerName {
		if c.sayAccepted() == nil {
			<-c.Done()
		}
		return false
	}
	a := e.admission.Load()
	// The verdict outlives the connection, so that a dialer that has timed out finds it ready.
	err := a.admit(e.ctx, c, strings.TrimSuffix(strings.TrimSuffix(name, meshServerName), "."))
	if err == nil {
		err = a.awaitVerified(c.quic.Context(), c.alpn)
	}
	if err == nil {
		err = c.sayAccepted()
	}
	if err != nil {
		e.cfg.Logger.Debug("a peer was not accepted", "error", err)
	}
	return err == nil
}

// processAt returns the process of a node that responds at an address, or nil if none does.
func (e *Endpoint) processAt(ctx context.Context, at netip.AddrPort, node string) *processInfo {
	secure := e.clientTLS(ALPNRPC, WantNode(node))
	secure.ServerName = probeServerName
	qc, err := e.quic.Dial(ctx, net.UDPAddrFromAddrPort(at), secure, e.dialConfig())
	if err != nil {
		return nil
	}
	defer func() { _ = qc.CloseWithError(codeDone, "") }()
	process, err := awaitAccepted(ctx, qc)
	if err != nil {
		return nil
	}
	return &process
}
