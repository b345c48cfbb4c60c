package hostcheck

import (
	"fmt"
	"net"
	"os"

	"golang.org/x/sys/unix"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

const (
	// enoughFiles is the recommended limit on open files. It allows for several
	// thousand TCP connections plus the node's own files.
	enoughFiles = 10_000
	// enoughBuffer is the send and receive buffer size that quic-go requests.
	enoughBuffer = 7 << 20
	// leastFree is the free disk space that a node needs to lead shards.
	leastFree = 1 << 30
)

// system checks the disk, the kernel's resource limits and time synchronisation.
func system(data string) []finding.Finding {
	return append(disk(data), openFiles(fileLimit()), udpBuffers(grantedBuffers()), timeService(clockState()))
}

func fileLimit() (limit unix.Rlimit, err error) {
	err = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit)
	return limit, os.NewSyscallError("getrlimit", err)
}

func openFiles(limit unix.Rlimit, err error) finding.Finding {
	const check = "open files"
	if err != nil {
		return finding.Warn(check, err.Error(), "check manually: ulimit -Hn")
	}
	says := fmt.Sprintf("%d at a time", limit.Max) // Go raises the soft limit to the hard limit
	if limit.Max < enoughFiles {
		return finding.Warn(check, says, fmt.Sprintf("each TCP connection needs a file descriptor: allow %d or more (LimitNOFILE= in the systemd unit, or ulimit -n)", enoughFiles))
	}
	return finding.Good(check, says)
}

func udpBuffers(receive, send int, err error) finding.Finding {
	const check = "UDP buffers"
	if err != nil {
		return finding.Warn(check, err.Error(), "check manually: sysctl net.core.rmem_max net.core.wmem_max")
	}
	says := fmt.Sprintf("%d KiB to receive, %d KiB to send", receive>>10, send>>10)
	if min(receive, send) < enoughBuffer {
		return finding.Warn(check, says, "bursts of traffic will cause packet loss: run sysctl -w net.core.rmem_max=7500000 net.core.wmem_max=7500000, and persist the settings in /etc/sysctl.d")
	}
	return finding.Good(check, says)
}

// grantedBuffers requests the same UDP buffer sizes as quic-go and returns the sizes
// granted.
func grantedBuffers() (receive, send int, err error) {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return 0, 0, fmt.Errorf("open a UDP socket: %w", err)
	}
	defer func() { _ = conn.Close() }()
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0, 0, fmt.Errorf("open a UDP socket: %w", err)
	}
	var failed error
	err = raw.Control(func(fd uintptr) {
		receive, failed = granted(int(fd), unix.SO_RCVBUFFORCE, unix.SO_RCVBUF)
		if failed == nil {
			send, failed = granted(int(fd), unix.SO_SNDBUFFORCE, unix.SO_SNDBUF)
		}
	})
	if err == nil {
		err = failed
	}
	if err != nil {
		return 0, 0, fmt.Errorf("ask for UDP buffers: %w", err)
	}
	return receive, send, nil
}

// granted requests a socket buffer and returns the size that the kernel granted. It
// first tries the privileged socket option, which ignores the system's size limit.
func granted(fd, force, option int) (int, error) {
	if unix.SetsockoptInt(fd, unix.SOL_SOCKET, force, enoughBuffer) != nil {
		if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, option, enoughBuffer); err != nil {
			return 0, os.NewSyscallError("setsockopt", err)
		}
	}
	got, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, option)
	if err != nil {
		return 0, os.NewSyscallError("getsockopt", err)
	}
	return got / 2, nil // Linux reports double the size, to cover its bookkeeping
}

func disk(folder string) []finding.Finding {
	var s unix.Statfs_t
	if err := unix.Statfs(folder, &s); err != nil {
		return []finding.Finding{finding.Fail("file system", fmt.Sprintf("%s: %v", folder, os.NewSyscallError("statfs", err)), "correct `data` in node.yaml")}
	}
	return []finding.Finding{fileSystem(folder, uint32(s.Type)), room(s.Bavail*uint64(s.Bsize), s.Blocks*uint64(s.Bsize))}
}

func room(free, size uint64) finding.Finding {
	const check = "disk room"
	says := fmt.Sprintf("%.1f of %.1f GB are free", float64(free)/1e9, float64(size)/1e9)
	if free < leastFree {
		return finding.Fail(check, says, "free up disk space: a node with less than 1 GiB, or 5% of a small disk, cannot lead shards")
	}
	return finding.Good(check, says)
}

// fileSystem warns about file systems that are not durable or not local.
func fileSystem(folder string, kind uint32) finding.Finding {
	const check, own = "file system", "set `data` in node.yaml to a directory on a local disk"
	switch kind {
	case unix.TMPFS_MAGIC, unix.RAMFS_MAGIC:
		return finding.Warn(check, folder+" is in memory: a reboot erases this node's ledger", own)
	case unix.OVERLAYFS_SUPER_MAGIC:
		return finding.Warn(check, folder+" is in a container's writable layer and is deleted with the container", "mount a volume there")
	case unix.NFS_SUPER_MAGIC, unix.SMB_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC:
		return finding.Warn(check, folder+" is on a network file system: a network outage stalls the node", own)
	}
	return finding.Good(check, folder+" is on a disk of this host")
}

func clockState() (state int, status int32, err error) {
	var t unix.Timex
	state, err = unix.Adjtimex(&t)
	return state, t.Status, os.NewSyscallError("adjtimex", err)
}

func timeService(state int, status int32, err error) finding.Finding {
	const check = "clock"
	switch {
	case err != nil:
		return finding.Warn(check, err.Error(), "check manually: timedatectl")
	case state == unix.TIME_ERROR || status&unix.STA_UNSYNC != 0:
		return finding.Warn(check, "not synchronised by a time service", "start chrony or systemd-timesyncd: a node whose clock is off by 2 s cannot lead shards")
	}
	return finding.Good(check, "kept in sync by a time service")
}
