package ageing_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// The counters of a cost.
const (
	bytesRead = iota // from any file
	opens            // of files and directories on the nodes' disks
	requests         // objects and directories opened in the archive and the backup
	sentBytes        // over the network, by nodes and clients
	heapBytes        // allocated
	counters
)

var counterNames = [counters]string{"bytes read", "files opened", "requests", "bytes sent", "heap bytes"}

type cost [counters]int64

// measure returns what the process does while action runs. The network is simulated, so every
// byte that the process reads comes from a file.
func (c *cluster) measure(action func()) (spent cost) {
	c.opened = map[string]int{}
	w := &watcher{root: c.root, dirs: map[int32]string{}, opened: c.opened, buffer: make([]byte, 1<<16)}
	var err error
	w.fd, err = syscall.InotifyInit1(syscall.IN_NONBLOCK | syscall.IN_CLOEXEC)
	c.must(err)
	defer syscall.Close(w.fd)
	c.must(errors.Join(w.watch(c.root), w.drain()))
	clear(c.opened)
	stop, stopped := make(chan struct{}), make(chan error, 1)
	go func() { stopped <- w.run(stop) }()
	before := c.totals(w)
	defer func() {
		close(stop)
		c.must(<-stopped)
		for i, total := range c.totals(w) {
			spent[i] = total - before[i]
		}
	}()
	action()
	return spent
}

func (c *cluster) totals(w *watcher) cost {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	text, err := os.ReadFile("/proc/self/io")
	c.must(err)
	var read int64
	_, err = fmt.Sscanf(string(text), "rchar: %d", &read)
	c.must(err)
	defer w.ownBytes.Add(int64(len(text))) // the next reading includes this one
	return cost{bytesRead: read - w.ownBytes.Load(), opens: w.local.Load(), requests: w.remote.Load(), sentBytes: c.sent.Load(), heapBytes: int64(memory.TotalAlloc)}
}

// watcher counts the files and directories that are opened below root. It misses those in a new
// directory until virtual time advances.
type watcher struct {
	root   string
	fd     int
	dirs   map[int32]string
	opened map[string]int
	buffer []byte
	// ownBytes is what the measurement itself has read.
	local, remote, ownBytes atomic.Int64
}

func (w *watcher) watch(root string) error {
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			// The kernel merges equal events that follow each other, so closings must separate them.
			var id int
			id, err = syscall.InotifyAddWatch(w.fd, path, syscall.IN_OPEN|syscall.IN_CLOSE|syscall.IN_CREATE|syscall.IN_MOVED_TO)
			w.dirs[int32(id)] = path
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}

func (w *watcher) run(stop <-chan struct{}) error {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-stop:
			return w.drain()
		case <-tick.C:
			if err := w.drain(); err != nil {
				return err
			}
		}
	}
}

func (w *watcher) drain() error {
	for {
		n, err := syscall.Read(w.fd, w.buffer)
		if errors.Is(err, syscall.EAGAIN) {
			return nil
		}
		w.ownBytes.Add(int64(max(n, 0)))
		for events := w.buffer[:max(n, 0)]; len(events) > 0 && err == nil; {
			id, mask := int32(binary.NativeEndian.Uint32(events)), binary.NativeEndian.Uint32(events[4:])
			end := syscall.SizeofInotifyEvent + binary.NativeEndian.Uint32(events[12:])
			err = w.count(w.dirs[id], strings.TrimRight(string(events[syscall.SizeofInotifyEvent:end]), "\x00"), mask)
			events = events[end:]
		}
		if err != nil {
			return err
		}
	}
}

func (w *watcher) count(dir, name string, mask uint32) error {
	switch {
	case mask&syscall.IN_Q_OVERFLOW != 0:
		return errors.New("too many files were opened at once to count them")
	case mask&syscall.IN_ISDIR != 0 && mask&(syscall.IN_CREATE|syscall.IN_MOVED_TO) != 0:
		return w.watch(filepath.Join(dir, name))
	case mask&syscall.IN_OPEN == 0 || name == "": // a directory's parent reports it too
		return nil
	case name == "audit": // a node polls this directory once it has ever had to queue an event there
		return nil
	case strings.HasPrefix(dir, filepath.Join(w.root, remoteDir)):
		w.remote.Add(1)
	default:
		w.local.Add(1)
	}
	w.opened[strings.TrimPrefix(dir, w.root)]++
	return nil
}

// liveHeapBytes collects twice, which also empties the pools.
func liveHeapBytes() int64 {
	var memory runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&memory)
	return int64(memory.HeapAlloc)
}

// countingConn adds up the bytes that a socket sends.
type countingConn struct {
	net.PacketConn

	sent *atomic.Int64
}

func (c countingConn) WriteTo(p []byte, to net.Addr) (int, error) {
	c.sent.Add(int64(len(p)))
	return c.PacketConn.WriteTo(p, to)
}
