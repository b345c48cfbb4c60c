package bench

import (
	"context"
	"fmt"
	"os"
	"slices"
	"syscall"
)

// injection starts and ends a fault on a node. If the fault terminates the process,
// the dev cluster restarts it.
type injection struct {
	begin, end func(ctx context.Context, node string) error
}

// injector returns the injection for the named fault.
func (p *processes) injector(how string) (injection, error) {
	none := func(context.Context, string) error { return nil }
	signal := func(s os.Signal) func(context.Context, string) error {
		return func(_ context.Context, node string) error { return p.signal(node, s) }
	}
	switch how {
	case FaultKill:
		return injection{signal(os.Kill), none}, nil
	case FaultDrain:
		return injection{signal(syscall.SIGTERM), none}, nil
	case FaultFreeze:
		return freezing(signal)
	case FaultCut:
		return injection{p.cutOff(true), p.cutOff(false)}, nil
	}
	return injection{}, fmt.Errorf("%q is not a known fault; use %s, %s, %s or %s", how, FaultKill, FaultFreeze, FaultCut, FaultDrain)
}

func (p *processes) signal(node string, s os.Signal) error {
	i := slices.Index(p.file.NodeNames(), node)
	if i < 0 {
		return fmt.Errorf("no node %q", node)
	}
	n := p.file.Nodes[i]
	process, err := os.FindProcess(n.PID)
	if err == nil {
		err = process.Signal(s)
	}
	if err != nil {
		return fmt.Errorf("send %s to %s, process %d: %w", s, node, n.PID, err)
	}
	return nil
}
