package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/node/rounds/previewdraws"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

// Build returns the version that a node reports in logs, metrics and status.
func Build() string {
	if config.TakesFaults {
		return stamp.Release + "+faults"
	}
	return stamp.Release
}

// Sockets holds the sockets that a node listens on. New takes ownership of them.
type Sockets struct {
	// Mesh carries traffic between nodes. Public serves players and operators, and is
	// nil if they use the mesh socket.
	Mesh   net.PacketConn
	Public net.PacketConn
	// PublicTCP serves HTTPS/2 and may be nil; Admin serves metrics and health
	// and may be nil.
	PublicTCP net.Listener
	Admin     net.Listener
	// Browser and BrowserTCP listen on browser.address. They are nil if it is not set.
	Browser    net.PacketConn
	BrowserTCP net.Listener
	// Dialer reaches the voters' public TCP addresses. If it is nil, an edge cannot replace a
	// certificate that has expired or whose CA was rotated. A voter uses it for the analytics service, if it is set.
	Dialer interface {
		DialContext(ctx context.Context, network, address string) (net.Conn, error)
	}
}

// OpenSockets listens on the configured addresses. An error names the setting whose
// address failed.
func OpenSockets(cfg config.Config) (Sockets, error) {
	s := Sockets{Dialer: &net.Dialer{}}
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
	if s.PublicTCP, err = sockets.ListenTCP(cfg.Addresses.Public); err != nil {
		return s, errors.Join(inUse("addresses.public", cfg.Addresses.Public, err), s.Close())
	}
	if s.Admin, err = sockets.ListenTCP(cfg.Addresses.Admin); err != nil {
		return s, errors.Join(inUse("addresses.admin", cfg.Addresses.Admin, err), s.Close())
	}
	if addr := cfg.Browser.Address; addr != "" {
		if s.BrowserTCP, err = sockets.ListenTCP(addr); err == nil {
			s.Browser, err = transport.ListenUDP(addr)
		}
		if err != nil {
			return s, errors.Join(inUse("browser.address", addr, err), s.Close())
		}
	}
	return s, nil
}

// Emulate wraps a mesh socket with the network delays in cfg.Emulation. It returns the
// socket unchanged if there are none.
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

// Close closes the sockets. It is needed only if they were not passed to New.
func (s *Sockets) Close() error {
	var err error
	for _, c := range []io.Closer{s.Mesh, s.Public, s.PublicTCP, s.Admin, s.Browser, s.BrowserTCP} {
		if c != nil {
			err = errors.Join(err, c.Close())
		}
	}
	return err
}

// Options holds a node's configuration and external dependencies.
type Options struct {
	Config    config.Config
	Telemetry *telemetry.Telemetry
	Sockets   Sockets
	// Now is the wall clock, time.Now by default. Rand is the source of salts, seeds
	// and wallet IDs, crypto/rand by default.
	Now  func() time.Time
	Rand io.Reader
	// LookupNetIP resolves the nodes' host names, and must return when ctx ends. If nil, the
	// system's resolver is used.
	LookupNetIP func(ctx context.Context, network, host string) ([]netip.Addr, error)
	// SegmentRecords is the number of records in a journal segment, or 0 for the
	// default. It must be the same on all nodes and must never change.
	SegmentRecords uint32
	// KeyFileKeys is the number of idempotency keys in a key file, or 0 for the default and
	// maximum of 65,536. A shard keeps up to one and a half times as many in memory.
	KeyFileKeys uint32
	// BackupInterval is the time between two uploads to the backup, or 0 for
	// backup.interval_seconds. It should be the same on all nodes.
	BackupInterval time.Duration
	// MeshIdle is the idle timeout of mesh connections, 2 s by default. Keep-alives
	// are sent four times per timeout. Long simulations use a higher value.
	MeshIdle time.Duration
	// RenewAfter is the minimum time that a diverged replica stays stopped before Run
	// returns ErrRenews to request a restart. The delay is skipped if a majority of
	// the voters turns out to agree with the replica. Zero disables these automatic
	// restarts, so an administrator must restart the node.
	RenewAfter time.Duration
	// Games are the built-in games. If nil, the reference games are used.
	Games []games.Game
	// NewHost creates the host of the game modules. If nil, [gamelogic.NewHost] does. Tests use
	// it to inject a faulty engine.
	NewHost func(context.Context, gamelogic.HostConfig) (*gamelogic.Host, error)
	// PreviewDraws is set only by `edgereel studio preview --repeat`. Any other node refuses it.
	PreviewDraws *previewdraws.Dealer
	// Gate checks pushed modules. If nil, each check runs this binary's gate-child
	// command in a child process.
	Gate push.Gate
	// Storage, if set, edits the store's configuration before it is opened.
	// Simulations use it to inject disks and faults.
	Storage func(*storage.Config)
	// Logs, if set, wraps each group's Raft log and vote storage, for a simulation
	// that keeps running after the node has failed.
	Logs func(storage.GroupLog) storage.GroupLog
	// FreeBytes returns the free space and total size of the disk that holds dir. If
	// nil, the operating system is asked.
	FreeBytes func(dir string) (free, size uint64, err error)
	// MemoryBytes is the memory that the node may use, or 0 if that is unknown. It lowers an edge's
	// default connection limits.
	MemoryBytes int64
	// CasinoTransport, if set, replaces the network between this node and seamless operators' wallets.
	CasinoTransport http.RoundTripper
	// Binary is the path of the running executable, and SettingsDigest comes from
	// [config.LoadWithDigest]. The node records its digests only if Binary is set.
	Binary, SettingsDigest string
	// ConfigFile, if set, is the path of node.yaml. The node reports when it would no longer load.
	ConfigFile string
	// OnJackpotStep, if set, lets a simulation crash the node during a jackpot win. It may block until
	// ctx ends. The shard's leader reports "drawn", "claimed", "awarded" and "paid". The registry's
	// leader reports "awarding" and "recorded", and "polled" with shard 0 before it commits counters.
	OnJackpotStep func(ctx context.Context, step string, shard uint32)
	// OnStore, if set, receives the open store and journals, so that a simulation can
	// crash them.
	OnStore func(*storage.Store, map[uint32]*journal.Journal)
}
