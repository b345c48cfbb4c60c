package e2e

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/inputs"
)

// These variables pass the two binaries to the test process inside the mount namespace.
const (
	dayOldBinaryEnv = "EDGEREEL_DAY_OLD_BINARY"
	dayNewBinaryEnv = "EDGEREEL_DAY_NEW_BINARY"
)

const dayDiskUsedPercent = 70

// rerunInMountNamespace runs the test again in a child process with a private mount
// namespace, so that its file systems disappear even if the test is killed.
func rerunInMountNamespace(t *testing.T, founder string) {
	t.Helper()
	if out, err := inMountNamespace(t, "mount", "-t", "tmpfs", "tmpfs", t.TempDir()).CombinedOutput(); err != nil {
		stop := t.Skipf
		if os.Getenv("CI") == "true" {
			stop = t.Fatalf
		}
		stop("mounting a tmpfs needs root or unprivileged user namespaces: %v %s", err, out)
	}
	cmd := inMountNamespace(t, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", inputs.OfChild(t))
	cmd.Env = append(os.Environ(), dayOldBinaryEnv+"="+founder, dayNewBinaryEnv+"="+program(t), "TMPDIR="+t.TempDir())
	if deadline, ok := t.Deadline(); ok { // the child's stack trace is the useful one
		cmd.Args = append(cmd.Args, "-test.timeout="+(time.Until(deadline)-5*time.Second).String())
	}
	var output strings.Builder
	cmd.Stdout = io.MultiWriter(t.Output(), &output)
	cmd.Stderr = cmd.Stdout
	child := launch(t, cmd, syscall.SIGKILL)
	<-child.done
	if child.err != nil {
		t.Fatalf("the test failed in its mount namespace: %v", child.err)
	}
	if !strings.Contains(output.String(), "--- PASS: "+t.Name()+" ") {
		lacking(t, "the test was skipped in its mount namespace")
	}
}

func inMountNamespace(t *testing.T, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	if os.Getuid() != 0 {
		cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}
	return cmd
}

// dayDisk is a small file system mounted on a node's data directory.
type dayDisk struct {
	// ballast stands in for years of history. It is unlinked, so the node cannot see it.
	ballast      *os.File
	ballastBytes int64
	// unmount destroys the file system.
	unmount func()
}

func (d *day) mountDisk(node string) {
	d.t.Helper()
	dir := d.path(node, "data")
	d.must(os.MkdirAll(dir, 0o700))
	staged := dir + ".staged" // a restore has already written data
	d.must(errors.Join(os.Rename(dir, staged), os.Mkdir(dir, 0o700)))
	d.must(syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=512m,mode=0700"))
	d.must(errors.Join(exec.CommandContext(d.ctx, "cp", "-a", staged+"/.", dir).Run(), os.RemoveAll(staged)))
	ballast, err := os.Create(d.path(node, "data", "ballast"))
	d.must(err)
	d.must(os.Remove(ballast.Name()))
	unmount := sync.OnceFunc(func() {
		ballast.Close()
		d.must(syscall.Unmount(dir, syscall.MNT_DETACH))
	})
	d.t.Cleanup(unmount)
	d.disks[node] = &dayDisk{ballast: ballast, unmount: unmount}
	d.fillDisks()
}

func (d *day) enlargeDisks() {
	d.t.Helper()
	for node := range d.disks {
		d.must(syscall.Mount("tmpfs", d.path(node, "data"), "tmpfs", syscall.MS_REMOUNT, "size=4g"))
	}
}

// fillDisks resizes the ballast so that every disk is 70 % full.
func (d *day) fillDisks() {
	d.t.Helper()
	for node, disk := range d.disks {
		var fs syscall.Statfs_t
		fd := int(disk.ballast.Fd())
		d.must(syscall.Fstatfs(fd, &fs))
		missingBlocks := int64(fs.Blocks*dayDiskUsedPercent/100) - int64(fs.Blocks-fs.Bfree)
		disk.ballastBytes += missingBlocks * int64(os.Getpagesize())
		if disk.ballastBytes <= 0 {
			d.t.Fatalf("%s: the data of %s alone fills more than %d %% of its disk", d.act, node, dayDiskUsedPercent)
		}
		d.must(disk.ballast.Truncate(disk.ballastBytes))
		d.await("the ballast", func() error { return syscall.Fallocate(fd, 0, 0, disk.ballastBytes) }) // retries EINTR
	}
}
