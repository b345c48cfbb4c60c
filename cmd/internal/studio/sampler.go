package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"syscall"

	"github.com/edgereel/edgereel/internal/child"
)

// samplers are running copies of the sampler.
type samplers struct {
	list []*sampler
	kill context.CancelFunc
}

// sampler is the input and output of one process.
type sampler struct {
	io.Writer
	out    io.Reader
	ended  bool // by itself
	stderr lastBytes
	wait   func() error
}

func (s *sampler) Read(p []byte) (int, error) {
	n, err := s.out.Read(p)
	s.ended = err != nil
	return n, err
}

func startSamplers(ctx context.Context, program string, n int) (*samplers, error) {
	ctx, kill := context.WithCancel(ctx)
	all := &samplers{kill: kill}
	for range n {
		cmd, s := exec.CommandContext(ctx, program), &sampler{}
		cmd.Stderr = &s.stderr
		var errs [3]error
		s.Writer, errs[0] = cmd.StdinPipe()
		s.out, errs[1] = cmd.StdoutPipe()
		s.wait, errs[2] = child.Start(cmd, syscall.SIGKILL)
		if err := errors.Join(errs[:]...); err != nil {
			all.stop()
			return nil, fmt.Errorf("start the sampler: %w", err)
		}
		all.list = append(all.list, s)
	}
	return all, nil
}

// stop ends the samplers. If one had ended by itself, it returns why.
func (all *samplers) stop() (complaint string) {
	all.kill()
	for _, s := range all.list {
		if err := s.wait(); s.ended && complaint == "" {
			complaint, _, _ = strings.Cut(strings.TrimSpace(string(s.stderr)), "\nnote: run with `RUST_BACKTRACE")
			complaint = cmp.Or(complaint, fmt.Sprint(err))
		}
	}
	return complaint
}

// lastBytes keeps the end of what is written to it.
type lastBytes []byte

func (l *lastBytes) Write(p []byte) (int, error) {
	all := append(*l, p...)
	*l = all[max(0, len(all)-2048):]
	return len(p), nil
}
