package provision

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
)

// Loopback is the address of clusters on one machine.
const Loopback = "127.0.0.1"

// Ports are chosen below the ephemeral range, so that an outgoing connection cannot
// take one before the node binds it.
const (
	lowestPort  = 10_000
	highestPort = 32_000
)

// FreePorts finds count consecutive free ports on loopback and returns the first. It
// picks at random, so that clusters that start concurrently are unlikely to collide.
func FreePorts(count int) (first int, err error) {
	for range 50 {
		first = lowestPort + rand.IntN(highestPort-lowestPort-count) //nolint:gosec // no secret
		err = nil
		for port := first; port < first+count && err == nil; port++ {
			err = errors.Join(TryPort("udp", port), TryPort("tcp", port))
		}
		if err == nil {
			return first, nil
		}
	}
	return 0, fmt.Errorf("find %d free ports in a row: %w", count, err)
}

// TryPort returns an error if a loopback port cannot be bound. network is "udp" or
// "tcp".
func TryPort(network string, port int) error {
	if port < 1 || port > 65535 {
		return errors.New("not between 1 and 65535")
	}
	addr := net.JoinHostPort(Loopback, strconv.Itoa(port))
	var socket interface{ Close() error }
	var err error
	if network == "udp" {
		socket, err = net.ListenPacket(network, addr) //nolint:noctx // binding a local address does not wait
	} else {
		socket, err = net.Listen(network, addr) //nolint:noctx // the same
	}
	var op *net.OpError
	if errors.As(err, &op) {
		return op.Err // the caller names the address
	}
	if err != nil {
		return err
	}
	return socket.Close()
}
