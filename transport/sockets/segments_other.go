//go:build !linux

package sockets

import "syscall"

func limitSegments(_, _ string, _ syscall.RawConn) error { return nil }
