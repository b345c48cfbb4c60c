package trio

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/wallet"
)

// backupWait limits how long the backup may take to catch up with an idle cluster.
const backupWait = 10 * time.Minute

// Populated is a cluster of one shard with registered players. It is not safe for
// concurrent use.
type Populated struct {
	cluster  *Cluster
	cfg      WalletsConfig
	workload *workload
}

// Run is one measurement of a Populated cluster.
type Run struct {
	OpsPerS float64
	// CPUUSPerOp includes the time that the backup needed to catch up afterwards.
	CPUUSPerOp float64
	// BackupAge is the greatest age that the backup reached under load.
	BackupAge time.Duration
}

// Populate starts three nodes and registers cfg.Wallets players. backup may be zero.
func Populate(ctx context.Context, cfg WalletsConfig, backup config.Backup) (*Populated, error) {
	if err := cfg.setDefaults(); err != nil {
		return nil, err
	}
	if cfg.Wallets < cfg.Clients {
		return nil, errors.New("each client needs a wallet")
	}
	cfg.Shards = 1
	c, err := newCluster(ctx, cfg.ClusterConfig, backup)
	if err != nil {
		return nil, err
	}
	directory, err := seeds.LoadDirectory(c.members[0].config.Keys.Directory, nil)
	if err == nil {
		_, err = c.fill(ctx, &cfg, 0, cfg.Wallets, func(s *benchClient, ctx context.Context) error { return s.register(ctx, directory) })
	}
	if err != nil {
		return nil, errors.Join(err, c.Err(), c.Close())
	}
	return &Populated{c, cfg, newWorkload(c, &cfg)}, nil
}

// Player returns the operator, name, currency and wallet of a numbered player.
func (*Populated) Player(number int) (operator, name, currencyCode, walletRef string) {
	id := walletID(1, uint64(number))
	return operatorName, playerName(id), currency, id.String()
}

func playerName(id wallet.ID) string { return fmt.Sprintf("player-%x", id[12:]) }

// register enters the client's wallet in the player directory and opens it, as
// OperatorService does.
func (s *benchClient) register(ctx context.Context, directory *seeds.Directory) (err error) {
	defer s.rest()
	name := playerName(s.id)
	claim := &wallet.Claim{Meta: s.meta(), Operator: operatorName, Currency: currency, Wallet: s.id, Lookup: directory.Lookup(operatorName, name, currency)}
	if claim.Identity, claim.WrappedKey, err = directory.SealIdentity(s.id, name); err != nil {
		return err
	}
	if err := s.commit(ctx, claim); err != nil {
		return err
	}
	return s.open(ctx)
}

// Measure deposits into random wallets as fast as the cluster allows.
func (p *Populated) Measure(ctx context.Context) (run Run, err error) {
	cfg := &p.cfg
	runtime.GC() // do not charge this run for another's garbage
	var done atomic.Uint64
	cpu, stop := cfg.CPU(), p.workload.run(ctx, cfg.Wallets, &done)
	wait.For(ctx, cfg.WarmUp)
	began, before := cfg.Now(), done.Load()
	for left := cfg.Duration; left > 0 && err == nil && wait.For(ctx, min(left, 500*time.Millisecond)); left = cfg.Duration - cfg.Now().Sub(began) {
		var point time.Time
		if point, _, err = p.restorePoint(); !point.IsZero() {
			run.BackupAge = max(run.BackupAge, time.Since(point))
		}
	}
	run.OpsPerS = float64(done.Load()-before) / cfg.Now().Sub(began).Seconds()
	if err := errors.Join(err, stop(), ctx.Err(), p.cluster.Err()); err != nil {
		return run, err
	}
	if run.OpsPerS == 0 {
		return run, errors.New("nothing was acknowledged in the measured time: measure for longer")
	}
	err = p.AwaitBackup(ctx)
	run.CPUUSPerOp = float64((cfg.CPU() - cpu).Microseconds()) / float64(done.Load())
	return run, err
}

// AwaitBackup waits until the backup, if there is one, has all that is committed.
func (p *Populated) AwaitBackup(ctx context.Context) error {
	if !p.cluster.backup.Enabled() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, backupWait)
	defer cancel()
	for goal := time.Now(); wait.For(ctx, 200*time.Millisecond); {
		point, complete, err := p.restorePoint()
		if err := errors.Join(err, p.cluster.Err()); err != nil || complete && point.After(goal) {
			return err
		}
	}
	return fmt.Errorf("the backup did not catch up: %w", ctx.Err())
}

// restorePoint returns the time up to which every group is backed up, or the zero time
// without a backup. complete is true if all sealed segments are uploaded too.
func (p *Populated) restorePoint() (point time.Time, complete bool, err error) {
	seconds, uploaded := map[string]float64{}, map[string]float64{}
	newest := map[string]map[string]float64{"edgereel_backup_restore_point_seconds": seconds, "edgereel_backup_history_complete": uploaded}
	for _, r := range p.cluster.nodes {
		families, err := r.telemetry.Registry.Gather()
		if err != nil {
			return point, false, fmt.Errorf("read the nodes' metrics: %w", err)
		}
		for _, f := range families {
			byGroup := newest[f.GetName()]
			for _, m := range f.GetMetric() {
				for _, label := range m.GetLabel() {
					if byGroup != nil && label.GetName() == "shard" {
						byGroup[label.GetValue()] = max(byGroup[label.GetValue()], m.GetGauge().GetValue())
					}
				}
			}
		}
	}
	oldest, complete := math.Inf(1), true
	for group, at := range seconds {
		oldest, complete = min(oldest, at), complete && uploaded[group] == 1
		point = time.UnixMilli(int64(oldest * 1000))
	}
	return point, complete, nil
}

// Verify checks all acknowledged deposits on every replica, and returns their number.
func (p *Populated) Verify(ctx context.Context) (uint64, error) {
	return p.workload.operations(), p.cluster.verifyWorkload(ctx, p.workload)
}

// Close stops the nodes and removes their files, but not the backup.
func (p *Populated) Close() error { return p.cluster.Close() }
