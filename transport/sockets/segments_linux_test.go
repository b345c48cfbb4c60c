package sockets_test

import (
	"errors"
	"net"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/transport/sockets"
)

func TestListenTCP_LimitsTheCallersSegments(t *testing.T) {
	listener, err := sockets.ListenTCP("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	raw, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var size int
	var readErr error
	err = raw.Control(func(fd uintptr) {
		size, readErr = syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG)
	})
	if err = errors.Join(err, readErr); err != nil || size > 1220 {
		t.Errorf("segments of %d bytes, want at most 1220: %v", size, err)
	}
}
