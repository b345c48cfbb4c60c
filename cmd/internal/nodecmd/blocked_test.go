//go:build linux

package nodecmd_test

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

type deadlineWriter interface {
	io.Writer
	SetWriteDeadline(at time.Time) error
}

// fill writes until the reader's buffer is full.
func fill(t *testing.T, w deadlineWriter) (writes int) {
	t.Helper()
	var err error
	for ; err == nil; writes++ {
		_ = w.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		_, err = w.Write(make([]byte, 64))
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) || w.SetWriteDeadline(time.Time{}) != nil {
		t.Fatal(err)
	}
	return writes - 1
}

func fullPipe(t *testing.T) *os.File {
	t.Helper()
	unread, pipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(unread.Close(), pipe.Close()) })
	fill(t, pipe)
	return pipe
}

func TestRun_StartsAndStopsWhileItsOutputAndSystemdHang(t *testing.T) {
	tier.CI(t)
	t.Chdir(t.TempDir()) // the path of a socket is limited
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: "s"})
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	for full := false; !full; { // a sender's own buffer may fill before the receiver's queue
		other, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: "s"})
		if err != nil {
			t.Fatal(err)
		}
		full = fill(t, other) == 0
		_ = other.Close()
	}
	t.Setenv("NOTIFY_SOCKET", "s")
	stdout, stderr := os.Stdout, log.Writer()
	defer func() { os.Stdout = stdout; log.SetOutput(stderr) }()
	os.Stdout = fullPipe(t)
	log.SetOutput(os.Stdout)

	path, cfg := oneNode(t)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	err = nodecmd.RunWith(ctx, nodecmd.Options{Config: path}, func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		log.Print("a library logs")
		poll.Schedule{Limit: time.Minute, Interval: 100 * time.Millisecond}.NoError(t, "both are reported", func() error {
			if _, text := get(t, "http://"+cfg.Addresses.Admin+"/metrics"); !strings.Contains(text, `{what="log"} 1`) || !strings.Contains(text, `{what="systemd"} 1`) {
				return errors.New("they are not")
			}
			return nil
		})
		return &given{run: func(context.Context) error { stop(); return nil }}, nil
	})
	if err != nil {
		t.Error(err)
	}
	if code := cli.Main(t.Context(), []string{"node", "--config", "absent"}, nil, os.Stdout, os.Stdout); code != nodecmd.ExitUsage {
		t.Errorf("a failed start exits with %d", code)
	}
}
