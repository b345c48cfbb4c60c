package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/child"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// servingTimeout limits how long the restored nodes may take to serve.
const servingTimeout = 10 * time.Minute

// restoredRegions are also the names of the restored nodes.
var restoredRegions = []string{"eu-west", "us-east", "ap-south"}

// restore runs the commands that an administrator would: backup restore, and three nodes.
func (s *BackupSize) restore(ctx context.Context, dir string, source *trio.Populated) error {
	operator, name, currency, wallet := source.Player(s.Wallets - 1)
	port, err := provision.FreePorts(2 * len(restoredRegions))
	if err != nil {
		return err
	}
	plan := fmt.Sprintf("cluster: restored\noperators: [{id: %s, jurisdiction: demo}]\nnodes:\n", operator)
	for i, region := range restoredRegions {
		plan += fmt.Sprintf("  - {node: %s, region: %[1]s, address: \"%s:%d\"}\n", region, provision.Loopback, port+2*i)
	}
	if err := os.WriteFile(filepath.Join(dir, "plan.yaml"), []byte(plan), 0o600); err != nil {
		return err
	}
	began := time.Now()
	s.RestorePeakBytes, err = runSelf(ctx, dir, "backup", "restore", "--target", targetDir, "--identity", identityFile, "--plan", "plan.yaml", "--out", "restored", "--as", "copy", "--yes")
	if err != nil {
		return err
	}
	s.RestoreMS = trio.Milliseconds(time.Since(began))

	ctx, stop := context.WithCancelCause(ctx)
	var nodes sync.WaitGroup
	peaks := make([]int64, len(restoredRegions))
	for i, node := range restoredRegions {
		nodes.Go(func() {
			var err error
			peaks[i], err = runSelf(ctx, dir, "node", "--config", filepath.Join("restored", "nodes", node, "node.yaml"))
			stop(err)
		})
	}
	err = awaitServing(ctx, filepath.Join(dir, "restored", "cluster.json"), &edgereelv1.OpenWalletRequest{Player: name, Currency: currency, HomeRegion: restoredRegions[0]}, wallet)
	s.ServingMS = trio.Milliseconds(time.Since(began))
	stop(nil)
	nodes.Wait()
	s.NodePeakBytes = slices.Max(peaks)
	return errors.Join(err, os.RemoveAll(filepath.Join(dir, "restored")))
}

// awaitServing waits until the cluster finds a player's wallet by name and accepts a deposit.
func awaitServing(ctx context.Context, clusterFile string, player *edgereelv1.OpenWalletRequest, wallet string) error {
	ctx, cancel := context.WithTimeout(ctx, servingTimeout)
	defer cancel()
	file, err := clusterfile.Read(clusterFile)
	if err != nil {
		return err
	}
	cfg, err := file.ClientConfig()
	if err != nil {
		return err
	}
	// Short attempts with a new client keep the client's backoff out of the measurement.
	cfg.Budget = time.Second
	try := func() error {
		c, err := client.New(ctx, cfg)
		if err != nil {
			return err
		}
		defer func() { _ = c.Close() }() // no call is pending
		operator := c.Operator(file.OperatorToken)
		if _, err := operator.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: "restored", AmountMinor: 1, Currency: player.GetCurrency()}); err != nil {
			return err
		}
		found, err := operator.OpenWallet(ctx, player)
		if err == nil && found.GetWallet().GetWallet() != wallet {
			return fmt.Errorf("%w: the restored cluster does not know %s", ErrLedger, player.GetPlayer())
		}
		return err
	}
	for {
		err := try()
		if err == nil || errors.Is(err, ErrLedger) || client.EffectOf(err) == client.NotApplied {
			return err
		}
		if !wait.For(ctx, 50*time.Millisecond) {
			return fmt.Errorf("the restored cluster does not serve: %w", errors.Join(context.Cause(ctx), err))
		}
	}
}

// runSelf runs this binary until it exits or ctx is done, and returns its peak memory.
func runSelf(ctx context.Context, dir string, args ...string) (peakBytes int64, err error) {
	executable, err := os.Executable()
	if err != nil {
		return 0, err
	}
	var output bytes.Buffer
	cmd := exec.CommandContext(ctx, executable, args...)
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = dir, &output, time.Second
	// Overrides of node.yaml, such as EDGEREEL_DATA, are not meant for these nodes.
	cmd.Env = child.WithoutSettings(cmd.Environ())
	awaitExit, err := child.Start(cmd, syscall.SIGKILL)
	if err != nil {
		return 0, err
	}
	exited := make(chan error)
	go func() { exited <- awaitExit() }()
	for tick := time.Tick(20 * time.Millisecond); ; {
		select {
		case <-tick:
			peakBytes = max(peakBytes, peakResidentBytes(cmd.Process.Pid))
		case err := <-exited:
			if err != nil {
				err = fmt.Errorf("run %q: %w: %s", strings.Join(args, " "), err, output.Bytes()[max(0, output.Len()-2000):])
			}
			return peakBytes, err
		}
	}
}

// peakResidentBytes returns a running process's peak memory, or 0 if it is unknown. The
// resource usage of an exited child is no substitute, because it starts at its parent's peak.
func peakResidentBytes(pid int) int64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var sizeKiB int64
	_, _ = fmt.Sscan(rest, &sizeKiB)
	return sizeKiB << 10
}
