package sockets

import "syscall"

// segmentBytes fills an MTU of 1,280 bytes together with IPv6 and TCP headers.
const segmentBytes = 1280 - 40 - 20

// limitSegments ignores a refusal, because some sandboxes lack the option and work without it.
func limitSegments(_, _ string, raw syscall.RawConn) error {
	return raw.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, segmentBytes)
	})
}
