package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/quic-go/quic-go"
)

// nextAddressAfter is how long a dial waits for one address before it also tries the next (RFC 8305).
const nextAddressAfter = 250 * time.Millisecond

// dialer connects to whichever address of a host name responds. It is safe for concurrent use.
type dialer struct {
	lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	// preferred maps a host:port to the address to try first, because an earlier one has failed.
	preferred sync.Map
}

// resolve returns the addresses of host:port in the order in which to try them.
func (d *dialer) resolve(ctx context.Context, addr string) (found []netip.AddrPort, _ error) {
	if numeric, err := netip.ParseAddrPort(addr); err == nil {
		return []netip.AddrPort{unmap(numeric)}, nil
	}
	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("port %q is not a number: %w", portText, err)
	}
	ips, err := d.lookup(ctx, host)
	if err != nil {
		return nil, fmt.Errorf("look up %s: %w", host, err)
	}
	preferred, _ := d.preferred.Load(addr)
	for _, ip := range ips {
		switch at := netip.AddrPortFrom(ip.Unmap(), uint16(port)); {
		case slices.Contains(found, at):
		case at == preferred:
			found = slices.Insert(found, 0, at)
		default:
			found = append(found, at)
		}
	}
	return found, nil
}

// race makes a handshake with each address of addr in turn, without waiting for a silent one. It
// returns the first connection and the index of its address. A node's refusal ends the race,
// because it would refuse at its other addresses too. The error names the IP addresses.
func (d *dialer) race(ctx context.Context, addr string, at []netip.AddrPort,
	handshake func(ctx context.Context, i int, to net.Addr) (*quic.Conn, error),
) (conn *quic.Conn, winner int, failed error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conns, errs, ended := make([]*quic.Conn, len(at)), make([]error, len(at)), make(chan int)
	for next, running := 0, 0; ; {
		var later <-chan time.Time
		if i := next; i == 0 || i < len(at) && ctx.Err() == nil {
			next, running, later = next+1, running+1, time.After(nextAddressAfter)
			go func() {
				conns[i], errs[i] = handshake(ctx, i, net.UDPAddrFromAddrPort(at[i]))
				ended <- i
			}()
		} else if running == 0 {
			return conn, winner, failed
		}
		select {
		case <-later:
		case i := <-ended:
			running--
			switch refusal, _ := errors.AsType[*quic.TransportError](errs[i]); {
			case errs[i] == nil && conn != nil:
				_ = conns[i].CloseWithError(codeDone, "")
			case errs[i] == nil:
				conn, winner, failed = conns[i], i, nil
				if cancel(); i > 0 {
					d.preferred.Store(addr, at[i])
				}
			case conn != nil, failed != nil && errors.Is(errs[i], context.Canceled):
			case refusal != nil && refusal.Remote:
				cancel()
				fallthrough
			case failed == nil:
				failed = fmt.Errorf("%s: %w", at[i].Addr(), explain(errs[i]))
			default:
				failed = fmt.Errorf("%w; %s: %w", failed, at[i].Addr(), explain(errs[i]))
			}
		}
	}
}

func lookupHost(ctx context.Context, host string) ([]netip.Addr, error) {
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}
