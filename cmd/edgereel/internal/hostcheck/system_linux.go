package hostcheck

import (
	"fmt"
	"net"
	"os"

	"golang.org/x/sys/unix"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
)

const (
	// enoughFiles are some thousand players over TCP beside the node's own files.
	enoughFiles = 10_000
	// enoughBuffer is what quic-go asks for, for each direction of a socket.
	enoughBuffer = 7 << 20
	// leastFree is below what a node leads no shard.
	leastFree = 1 << 30
)

// system is what the kernel gives a node.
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
		return finding.Warn(check, err.Error(), "see yourself: ulimit -Hn")
	}
	says := fmt.Sprintf("%d at a time", limit.Max) // Go raises the limit to this one by itself
	if limit.Max < enoughFiles {
		return finding.Warn(check, says, fmt.Sprintf("each player over TCP takes one: allow %d or more (LimitNOFILE= in the systemd unit, or ulimit -n)", enoughFiles))
	}
	return finding.Good(check, says)
}

func udpBuffers(receive, send int, err error) finding.Finding {
	const check = "UDP buffers"
	if err != nil {
		return finding.Warn(check, err.Error(), "see yourself: sysctl net.core.rmem_max net.core.wmem_max")
	}
	says := fmt.Sprintf("%d KiB to receive, %d KiB to send", receive>>10, send>>10)
	if min(receive, send) < enoughBuffer {
		return finding.Warn(check, says, "packets get lost when many players come at once: sysctl -w net.core.rmem_max=7500000 net.core.wmem_max=7500000, and the same in /etc/sysctl.d")
	}
	return finding.Good(check, says)
}

// grantedBuffers asks for what quic-go will ask for.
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

// granted asks for a buffer, past the system's limit where the process may, and gives what
// it got.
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
	return got / 2, nil // the kernel tells twice of what it gives, for its own accounts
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
		return finding.Fail(check, says, "free some: below 1 GiB a node leads no shard")
	}
	return finding.Good(check, says)
}

// fileSystem warns of those that do not keep what was synced, or keep it elsewhere.
func fileSystem(folder string, kind uint32) finding.Finding {
	const check, own = "file system", "give the node a disk of its host: `data` in node.yaml"
	switch kind {
	case unix.TMPFS_MAGIC, unix.RAMFS_MAGIC:
		return finding.Warn(check, folder+" is memory: a restart of the host takes this node's ledger", own)
	case unix.OVERLAYFS_SUPER_MAGIC:
		return finding.Warn(check, folder+" lies in a container's own layer and goes with it", "mount a volume there")
	case unix.NFS_SUPER_MAGIC, unix.SMB_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC:
		return finding.Warn(check, folder+" lies on another host: the node stands still when the network does", own)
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
		return finding.Warn(check, err.Error(), "see yourself: timedatectl")
	case state == unix.TIME_ERROR || status&unix.STA_UNSYNC != 0:
		return finding.Warn(check, "no time service keeps it right", "start chrony or systemd-timesyncd: a node whose clock is off by 2 s leads no shard")
	}
	return finding.Good(check, "kept right by a time service")
}
