package trio

import (
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(tier.Simulations(m)) }

func logOf(t *testing.T) io.Writer {
	if os.Getenv("EDGEREEL_LOG") == "" {
		return io.Discard
	}
	return slog.NewLogLogger(slog.NewTextHandler(t.Output(), nil), slog.LevelWarn).Writer()
}

func TestConsensus_Smoke(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		parent := t.TempDir()
		report, err := Consensus(loopback.Context(t), ConsensusConfig{
			ClusterConfig: ClusterConfig{Parent: parent, Shards: 2, Log: logOf(t)},
			Clients:       12, Duration: 300 * time.Millisecond,
			CPU: func() time.Duration { return time.Duration(time.Now().UnixNano()) },
		})
		if err != nil {
			t.Fatal(err)
		}
		if report.Operations == 0 || report.Verified < report.Operations || report.P99MS < report.P50MS || report.P50MS <= 0 ||
			report.FsyncsPerS <= 0 || report.CPUUSPerOp <= 0 || report.OpsPerS <= 0 {
			t.Errorf("%+v", report)
		}
		if left, err := filepath.Glob(filepath.Join(parent, "*")); err != nil || len(left) > 0 {
			t.Errorf("left behind: %v, %v", left, err)
		}
	})
}

// TestVerify_FindsWhatIsWrong plants each fault the verdict is for.
func TestVerify_FindsWhatIsWrong(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c, err := New(loopback.Context(t), ClusterConfig{Parent: t.TempDir(), Shards: 1, Log: logOf(t)})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		}()
		seats, err := c.openClients(t.Context(), 3)
		if err != nil {
			t.Fatal(err)
		}
		for range 4 {
			if err := each(seats, func(s *benchClient) error { return s.next(t.Context()) }); err != nil {
				t.Fatal(err)
			}
		}
		if err := c.verify(t.Context(), seats); err != nil {
			t.Fatal(err)
		}
		for name, plant := range map[string]func(*benchClient){
			"acknowledged and lost": func(s *benchClient) { s.balanceMinor += depositMinor },
			"a cent too many":       func(s *benchClient) { s.balanceMinor-- },
			"an operation too few":  func(s *benchClient) { s.operations += 2 },
			"no such wallet":        func(s *benchClient) { s.id = walletID(1, 99) },
		} {
			wrong := *seats[1]
			plant(&wrong)
			if err := c.verify(t.Context(), []*benchClient{seats[0], &wrong}); !errors.Is(err, ErrLedger) {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}

func TestSeat_RepeatsUnderItsKey(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c, err := New(loopback.Context(t), ClusterConfig{Parent: t.TempDir(), Shards: 1, Log: logOf(t)})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		}()
		seats, err := c.openClients(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		if err := seats[0].next(t.Context()); err != nil {
			t.Fatal(err)
		}
		again := *seats[0]
		again.operations, again.balanceMinor = 0, 0
		if err := again.next(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := c.verify(t.Context(), seats); err != nil {
			t.Errorf("the same operation, asked for twice, counted twice: %v", err)
		}
	})
}

func TestStart_AfterStop(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c, err := New(loopback.Context(t), ClusterConfig{Parent: t.TempDir(), Shards: 1, Log: logOf(t)})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		}()
		seats, err := c.openClients(t.Context(), 2)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Stop(0); err != nil {
			t.Fatal(err)
		}
		if err := seats[0].next(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := c.Start(loopback.Context(t), 0); err != nil {
			t.Fatal(err)
		}
		if err := c.verify(t.Context(), seats); err != nil {
			t.Error(err)
		}
	})
}

func TestConsensus_RefusesNonsense(t *testing.T) {
	for _, cfg := range []ConsensusConfig{
		{},
		{Clients: 1},
		{Clients: 1, Duration: time.Second},
		{Clients: 1, Duration: time.Second, ClusterConfig: ClusterConfig{Shards: 1, Store: "paper", Parent: t.TempDir()}},
	} {
		if _, err := Consensus(t.Context(), cfg); err == nil {
			t.Errorf("%+v was measured", cfg)
		}
	}
}

func TestWallets_Smoke(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		r, err := Wallets(loopback.Context(t), WalletsConfig{
			ConsensusConfig: ConsensusConfig{ClusterConfig: ClusterConfig{Parent: t.TempDir(), Log: logOf(t)}, Clients: 4, Duration: 300 * time.Millisecond, Now: loopback.TickingClock()},
			Wallets:         4000, FewWallets: 400,
		})
		if err != nil {
			t.Fatal(err)
		}
		if r.OpsPerS <= 0 || r.FewOpsPerS <= 0 || r.Ratio <= 0 || r.RestartMS <= 0 || r.SnapshotMS <= 0 || r.FillPerS <= 0 || r.Verified == 0 {
			t.Errorf("%+v", r)
		}
	})
}

func TestLongestPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var n atomic.Uint64
		pause, err := longestPause(t.Context(), time.Now, n.Load, func() error {
			for range 20 {
				n.Add(1)
				wait.For(t.Context(), time.Millisecond)
			}
			wait.For(t.Context(), 40*time.Millisecond)
			n.Add(1)
			wait.For(t.Context(), time.Millisecond)
			return nil
		})
		if err != nil || pause < 40*time.Millisecond || pause > 42*time.Millisecond {
			t.Errorf("%s, %v", pause, err)
		}
	})
}

func TestWallets_RefusesNonsense(t *testing.T) {
	for _, cfg := range []WalletsConfig{
		{},
		{ConsensusConfig: ConsensusConfig{Clients: 10, Duration: 1}, Wallets: 50},
		{ConsensusConfig: ConsensusConfig{Clients: 1, Duration: 1}, Wallets: 5, FewWallets: 5},
	} {
		if _, err := Wallets(t.Context(), cfg); err == nil {
			t.Errorf("%+v was measured", cfg)
		}
	}
}
