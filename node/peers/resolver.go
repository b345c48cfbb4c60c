package peers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/mesh/membership"
)

const (
	// hostsKey is the metadata key of the last known addresses.
	hostsKey = "hosts"
	// lookupTimeout leaves the system's resolver time to try a third name server.
	lookupTimeout = 12 * time.Second
	// A caller waits until a lookup has run for knownWait, and then uses the last known address. If
	// there is none, it waits for unknownWait. The lookup continues in both cases.
	knownWait   = 200 * time.Millisecond
	unknownWait = time.Second
	// refreshEvery is the pause between lookups that no caller has asked for.
	refreshEvery = 10 * time.Second
	warnEvery    = 5 * time.Minute
)

var errNoResponse = errors.New("DNS has not responded")

// ResolverConfig describes a Resolver.
type ResolverConfig struct {
	// Lookup is like [net.Resolver.LookupNetIP], and must return when its context ends.
	Lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
	Store  Metadata
	// Report is told the addresses of a host name, and whether its lookups fail.
	Report func(host string, ips []netip.Addr, failing bool)
	Log    *slog.Logger
}

// Resolver resolves the nodes' host names. It prefers a new response from DNS, and otherwise uses
// the last known address, which survives a restart. An outdated address is harmless, because a
// connection verifies the peer's certificate. It is safe for concurrent use.
type Resolver struct {
	cfg     ResolverConfig
	ctx     context.Context
	cancel  context.CancelFunc
	lookups sync.WaitGroup
	changed chan struct{}

	mu       sync.Mutex
	hosts    map[string]*hostRecord
	warnedAt time.Time
}

type hostRecord struct {
	IPs []netip.Addr `json:"ips,omitempty"`
	// Announced is the address that the node with this name last announced.
	Announced netip.Addr `json:"announced,omitzero"`

	// running is closed and set to nil when the lookup that started at began ends with err.
	running chan struct{}
	began   time.Time
	err     error
}

// NewResolver loads the stored addresses. It ignores unreadable ones, because lookups replace them.
func NewResolver(cfg ResolverConfig) *Resolver {
	r := &Resolver{cfg: cfg, hosts: map[string]*hostRecord{}, changed: make(chan struct{}, 1)}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	var stored map[string]hostRecord
	if value, ok := cfg.Store.Mark(hostsKey); ok && json.Unmarshal(value, &stored) == nil {
		for host, record := range stored {
			r.hosts[host] = &record
		}
	}
	return r
}

// LookupHost returns the addresses at which to dial a host.
func (r *Resolver) LookupHost(ctx context.Context, host string) ([]netip.Addr, error) {
	return r.lookup(ctx, host, knownWait, unknownWait)
}

// LookupOwn waits longer than LookupHost, because a node announces the result for as long as it runs.
func (r *Resolver) LookupOwn(ctx context.Context, host string) ([]netip.Addr, error) {
	return r.lookup(ctx, host, unknownWait, lookupTimeout)
}

func (r *Resolver) lookup(ctx context.Context, host string, ifKnown, patience time.Duration) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	r.mu.Lock()
	record := r.start(host)
	done := record.running
	if len(record.IPs) > 0 {
		patience = ifKnown - time.Since(record.began)
	}
	r.mu.Unlock()
	select {
	case <-done:
	case <-time.After(patience):
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case len(record.IPs) > 0:
		return record.IPs, nil
	case record.err != nil:
		return nil, record.err
	}
	return nil, errNoResponse
}

// record requires the mutex.
func (r *Resolver) record(host string) *hostRecord {
	if r.hosts[host] == nil {
		r.hosts[host] = &hostRecord{}
	}
	return r.hosts[host]
}

// start begins a lookup unless one is running. The caller must hold the mutex.
func (r *Resolver) start(host string) *hostRecord {
	record := r.record(host)
	if record.running == nil && r.ctx.Err() == nil {
		record.running, record.began = make(chan struct{}), time.Now()
		r.lookups.Go(func() {
			ctx, cancel := context.WithTimeout(r.ctx, lookupTimeout)
			defer cancel()
			ips, err := r.cfg.Lookup(ctx, "ip", host)
			if r.finish(record, ips, err) {
				r.cfg.Log.Warn("a DNS lookup failed; this node uses the last known address, and cannot follow a node that moves", "host", host, "error", err)
			}
		})
	}
	return record
}

// finish records the result of a lookup, and reports whether a warning is due.
func (r *Resolver) finish(record *hostRecord, ips []netip.Addr, err error) (warn bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(record.running)
	if ips = withOtherFamilies(ips, record.IPs); err == nil && !slices.Equal(ips, record.IPs) {
		record.IPs = ips
		r.wake()
	}
	if (err == nil) != (record.err == nil) {
		r.wake()
	}
	record.running, record.err = nil, err
	if err == nil || r.ctx.Err() != nil || time.Since(r.warnedAt) < warnEvery {
		return false
	}
	r.warnedAt = time.Now()
	return true
}

// withOtherFamilies appends the known addresses of the families that a response lacks, because a
// lookup succeeds even if its A or its AAAA query has failed. IPv4 addresses in IPv6 form count as
// a third family, because they can come from either query.
func withOtherFamilies(response, known []netip.Addr) []netip.Addr {
	return slices.Concat(response, slices.DeleteFunc(slices.Clone(known), func(old netip.Addr) bool {
		return slices.ContainsFunc(response, func(ip netip.Addr) bool { return ip.Is4() == old.Is4() && ip.Is4In6() == old.Is4In6() })
	}))
}

func (r *Resolver) wake() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// Meet learns a member's address from gossip, so that this node can follow it without DNS. Only a
// changed announcement goes before the known addresses, because a member that started before its
// DNS record had moved keeps announcing the old one. They stay, because it may be unreachable.
func (r *Resolver) Meet(m membership.Member) {
	host, named := hostName(m.Mesh)
	if !named || m.Self || discardPrefix.Contains(m.IP) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	record := r.record(host)
	if record.Announced == m.IP {
		return
	}
	if len(record.IPs) == 0 || record.Announced.IsValid() {
		record.IPs = append([]netip.Addr{m.IP}, slices.DeleteFunc(slices.Clone(record.IPs), func(ip netip.Addr) bool { return ip.Unmap() == m.IP })...)
	}
	record.Announced = m.IP
	r.wake()
}

// hostName returns the host of an address, and whether it needs DNS.
func hostName(address string) (host string, named bool) {
	host, _, err := net.SplitHostPort(address)
	_, notNumeric := netip.ParseAddr(host)
	return host, err == nil && notNumeric != nil
}

// Run stores the addresses until ctx is done. It looks up the watched ones regularly, so that they
// are current when DNS fails, and reports their failures. It forgets those that are in neither list.
func (r *Resolver) Run(ctx context.Context, addresses func() (watched, others []string)) {
	tick := time.NewTicker(refreshEvery)
	defer tick.Stop()
	var reported map[string]hostRecord
	for refresh := true; ; {
		watched, others := addresses()
		records, value, err := r.review(hostNames(watched), hostNames(others), refresh)
		for _, host := range slices.Concat(slices.Collect(maps.Keys(reported)), slices.Collect(maps.Keys(records))) {
			r.cfg.Report(host, records[host].IPs, records[host].err != nil)
		}
		reported = records
		if _, stored := r.cfg.Store.Mark(hostsKey); err == nil && (stored || string(value) != "{}") {
			err = r.cfg.Store.SetMark(hostsKey, value)
		}
		if err != nil && refresh {
			r.cfg.Log.WarnContext(ctx, "the nodes' IP addresses are not stored; retrying", "error", err)
		}
		select {
		case <-tick.C:
			refresh = true
		case <-r.changed:
			refresh = false
		case <-ctx.Done():
			return
		}
	}
}

func hostNames(addresses []string) (hosts []string) {
	for _, address := range addresses {
		if host, named := hostName(address); named {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// review returns copies of the watched hosts' records, and the value to store.
func (r *Resolver) review(watched, others []string, refresh bool) (records map[string]hostRecord, value []byte, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if refresh {
		maps.DeleteFunc(r.hosts, func(host string, _ *hostRecord) bool {
			return !slices.Contains(watched, host) && !slices.Contains(others, host)
		})
	}
	records = map[string]hostRecord{}
	for _, host := range watched {
		if refresh {
			r.start(host)
		}
		records[host] = *r.record(host)
	}
	if value, err = json.Marshal(r.hosts); err != nil {
		return records, nil, fmt.Errorf("encode the addresses: %w", err)
	}
	return records, value, nil
}

// Close ends the running lookups.
func (r *Resolver) Close() error {
	r.mu.Lock()
	r.cancel()
	r.mu.Unlock()
	r.lookups.Wait()
	return nil
}
