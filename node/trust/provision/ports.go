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
// take one before the node binds it. They are handed out in blocks, and each block has
// a marker: a UDP port above the blocks, which a process binds to reserve that block.
const (
	lowestPort  = 10_000
	blockSize   = 8
	blockCount  = 2400
	firstMarker = lowestPort + blockCount*blockSize
)

// markers holds this process's most recent reservations. It is bounded, because a chaos
// campaign creates clusters for hours.
var markers = make(chan net.PacketConn, 128)

// FreePorts finds count consecutive free ports on loopback and returns the first. It
// reserves them against calls in this and other processes, so that another cluster
// does not take the ports of a node that has not started yet or was killed.
func FreePorts(count int) (first int, err error) {
	blocks := (count + blockSize - 1) / blockSize
	for range 50 {
		block := rand.IntN(blockCount - blocks) //nolint:gosec // no secret
		first, err = lowestPort+block*blockSize, nil
		for i := 0; i < blocks && err == nil; i++ {
			err = reserve(block + i)
		}
		for port := first; port < first+count && err == nil; port++ {
			err = errors.Join(TryPort("udp", port), TryPort("tcp", port))
		}
		if err == nil {
			return first, nil
		}
	}
	return 0, fmt.Errorf("find %d free ports in a row: %w", count, err)
}

// reserve binds a block's marker, and releases the oldest one if there are too many.
func reserve(block int) error {
	marker, err := net.ListenPacket("udp", net.JoinHostPort(Loopback, strconv.Itoa(firstMarker+block))) //nolint:noctx // binding a local address does not wait
	if err != nil {
		return err
	}
	for {
		select {
		case markers <- marker:
			return nil
		default:
			_ = (<-markers).Close() // nothing was sent on it
		}
	}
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
