package node

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/push"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport"
)

// Version is the version that a build from source reports. A build with fault
// injection adds a suffix to it.
const Version = "0.3.0-dev" + config.BuildMark

// Build is what a node calls its program in logs, metrics and status: the number of its
// release, or Version where it is none.
func Build() string {
	if stamp.Release == "" {
		return Version
	}
	return stamp.Release + config.BuildMark
}

// Sockets are what a node listens on. New takes them over and closes them.
type Sockets struct {
	// Mesh carries the protocols between nodes; Public players and operators.
	// Public is nil where both share one socket.
	Mesh   net.PacketConn
	Public net.PacketConn
	// PublicTCP serves HTTPS/2 and may be nil; Admin serves metrics and health
	// and may be nil.
	PublicTCP net.Listener
	Admin     net.Listener
	// Browser and BrowserTCP are those of browser.address, nil without one.
	Browser    net.PacketConn
	BrowserTCP net.Listener
}

// OpenSockets listens on the configured addresses. An address in use is named.
func OpenSockets(cfg config.Config) (Sockets, error) {
	var s Sockets
	var err error
	if s.Mesh, err = transport.ListenUDP(cfg.Addresses.Mesh); err != nil {
		return s, inUse("addresses.mesh", cfg.Addresses.Mesh, err)
	}
	if s.Mesh, err = Emulate(cfg, s.Mesh); err != nil {
		return s, errors.Join(err, s.Close())
	}
	if !cfg.SharesPort() {
		if s.Public, err = transport.ListenUDP(cfg.Addresses.Public); err != nil {
			return s, errors.Join(inUse("addresses.public", cfg.Addresses.Public, err), s.Close())
		}
	}
	listen := func(network, addr string) (net.Listener, error) { return net.Listen(network, addr) } //nolint:noctx // binding a local address does not wait
	if s.PublicTCP, err = listen("tcp", cfg.Addresses.Public); err != nil {
		return s, errors.Join(inUse("addresses.public", cfg.Addresses.Public, err), s.Close())
	}
	if s.Admin, err = listen("tcp", cfg.Addresses.Admin); err != nil {
		return s, errors.Join(inUse("addresses.admin", cfg.Addresses.Admin, err), s.Close())
	}
	if addr := cfg.Browser.Address; addr != "" {
		if s.BrowserTCP, err = listen("tcp", addr); err == nil {
			s.Browser, err = transport.ListenUDP(addr)
		}
		if err != nil {
			return s, errors.Join(inUse("browser.address", addr, err), s.Close())
		}
	}
	return s, nil
}

// Emulate puts the network that a configuration emulates behind a mesh socket,
// which it gives back as it is where there is nothing to emulate.
func Emulate(cfg config.Config, mesh net.PacketConn) (net.PacketConn, error) {
	if len(cfg.Emulation.Delays) == 0 {
		return mesh, nil
	}
	oneWay := map[netip.AddrPort]time.Duration{}
	for _, d := range cfg.Emulation.Delays {
		p, _ := cfg.Peer(d.Node)
		addr, err := net.ResolveUDPAddr("udp", p.Mesh)
		if err != nil {
			return mesh, fmt.Errorf("delay packets to %s: %w", d.Node, err)
		}
		oneWay[addr.AddrPort()] = d.OneWay()
	}
	wan, err := transport.NewWAN(mesh, transport.WANConfig{OneWay: oneWay})
	if err != nil {
		return mesh, err
	}
	return wan, nil
}

func inUse(key, addr string, err error) error {
	return fmt.Errorf("listen on %s %s (stop the program that uses it, or choose another port): %w", key, addr, err)
}

// Close frees them where no node took them over.
func (s *Sockets) Close() error {
	var err error
	for _, c := range []io.Closer{s.Mesh, s.Public, s.PublicTCP, s.Admin, s.Browser, s.BrowserTCP} {
		if c != nil {
			err = errors.Join(err, c.Close())
		}
	}
	return err
}

// Options are everything a node takes from outside.
type Options struct {
	Config    config.Config
	Telemetry *telemetry.Telemetry
	Sockets   Sockets
	// Now is the wall clock; nil is the system's. Rand gives salts, seeds and
	// wallet ids; nil is the operating system's entropy.
	Now  func() time.Time
	Rand io.Reader
	// SegmentRecords of a journal segment; 0 is storage's default. It must be
	// the same on all nodes, for ever.
	SegmentRecords uint32
	// MeshIdle is how long a silent node keeps its connections in the mesh; it is
	// asked for a sign of life four times as often. 0 is 2 s. A simulation of
	// many hours has more patience.
	MeshIdle time.Duration
	// RenewAfter is how long a replica that differs from the majority stays stopped at
	// least, before Run returns ErrRenews; one that is found right does not wait for it.
	// 0 leaves both restarts to a person.
	RenewAfter time.Duration
	// Games come with the program; nil are the reference games.
	Games []games.Game
	// Gate checks pushed modules; nil checks each in a process of its own, this
	// program with the verb gate-child.
	Gate push.Gate
	// Storage changes how the data folder is opened: a simulation's disk and
	// faults. Nil changes nothing.
	Storage func(*storage.Config)
	// Logs wraps what each group keeps its log and its votes in, for a simulation
	// that outlives the node. Nil changes nothing.
	Logs func(storage.GroupLog) storage.GroupLog
	// FreeBytes tells the free room and the size of the disk of the data folder; nil
	// asks the system.
	FreeBytes func(dir string) (free, size uint64, err error)
	// OnStore hands the opened stores to a simulation that has to crash them.
	OnStore func(*storage.Store, map[uint32]*storage.Journal)
}
