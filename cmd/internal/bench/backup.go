package bench

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"filippo.io/age"

	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/node/config"
)

// BackupConfig configures the Backup benchmark. Progress must not be nil.
type BackupConfig struct {
	trio.ConsensusConfig
	Wallets []int
	// Pairs is the number of runs with a backup, and of runs without one, for each size.
	Pairs int
}

// BackupReport holds the cost of the continuous backup and of a restore.
type BackupReport struct {
	Schema  int          `json:"schema"`
	Clients int          `json:"clients"`
	Pairs   int          `json:"pairs"`
	Seconds float64      `json:"seconds"` // the length of one run
	Sizes   []BackupSize `json:"sizes"`
}

// BackupSize holds the measurements for one number of wallets.
type BackupSize struct {
	Wallets int `json:"wallets"`

	OpsPerS         float64 `json:"ops_per_s"`          // the median of the runs with a backup
	BaselineOpsPerS float64 `json:"baseline_ops_per_s"` // the median of the runs without one
	// Ratio is the median, over the pairs of runs, of the throughput with a backup divided
	// by that without. MinRatio and MaxRatio are the extremes.
	Ratio    float64 `json:"ratio"`
	MinRatio float64 `json:"min_ratio"`
	MaxRatio float64 `json:"max_ratio"`

	CPUUSPerOp         float64 `json:"cpu_us_per_op"` // of three nodes and their clients
	BaselineCPUUSPerOp float64 `json:"baseline_cpu_us_per_op"`
	CPURatio           float64 `json:"cpu_ratio"`
	MaxBackupAgeMS     float64 `json:"max_backup_age_ms"` // the greatest age of the backup under load

	BackupBytes int64   `json:"backup_bytes"` // the size of the target once the wallets are open
	RestoreMS   float64 `json:"restore_ms"`   // the duration of backup restore
	ServingMS   float64 `json:"serving_ms"`   // from the start of the restore to the first acknowledged deposit
	// RestorePeakBytes and NodePeakBytes are the peak resident memory of backup restore and of
	// the largest restored node. They are 0 except on Linux.
	RestorePeakBytes int64  `json:"restore_peak_bytes"`
	NodePeakBytes    int64  `json:"node_peak_bytes"`
	Verified         uint64 `json:"verified"` // acknowledged deposits found in the two ledgers at the end
}

// Names in the benchmark's directory.
const (
	targetDir    = "target"
	identityFile = "identity.txt"
)

// Backup compares two clusters that differ only in having a backup, and restores it.
func Backup(ctx context.Context, cfg BackupConfig) (*BackupReport, error) {
	report := &BackupReport{Schema: 1, Clients: cfg.Clients, Pairs: cfg.Pairs, Seconds: cfg.Duration.Seconds()}
	for _, wallets := range cfg.Wallets {
		size := BackupSize{Wallets: wallets}
		if err := size.measure(ctx, cfg); err != nil {
			return nil, fmt.Errorf("%d wallets: %w", wallets, err)
		}
		report.Sizes = append(report.Sizes, size)
	}
	return report, nil
}

func (s *BackupSize) measure(ctx context.Context, cfg BackupConfig) (err error) {
	dir, err := os.MkdirTemp(cfg.Parent, "edgereel-bench-*")
	if err != nil {
		return fmt.Errorf("create a directory for the backup: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	backup, err := newTarget(dir)
	if err != nil {
		return err
	}
	population := trio.WalletsConfig{ConsensusConfig: cfg.ConsensusConfig, Wallets: s.Wallets}
	cfg.Progress("starting three nodes with a backup")
	with, err := trio.Populate(ctx, population, backup)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, with.Close()) }()
	// Restore before the load runs, so that the results depend only on the wallets.
	if err := with.AwaitBackup(ctx); err != nil {
		return err
	}
	if s.BackupBytes, err = treeBytes(backup.Target.URL); err != nil {
		return err
	}
	cfg.Progress("restoring the backup")
	if err := s.restore(ctx, dir, with); err != nil {
		return errors.Join(err, ctx.Err())
	}
	cfg.Progress("starting three nodes without a backup")
	without, err := trio.Populate(ctx, population, config.Backup{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, without.Close()) }()
	return s.compare(ctx, cfg, [2]*trio.Populated{with, without})
}

// newTarget creates a target and a key in dir.
func newTarget(dir string) (config.Backup, error) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return config.Backup{}, err
	}
	backup := config.Backup{Target: config.Target{URL: filepath.Join(dir, targetDir)}, Recipients: []string{identity.Recipient().String()}}
	return backup, errors.Join(os.Mkdir(backup.Target.URL, 0o700), os.WriteFile(filepath.Join(dir, identityFile), []byte(identity.String()+"\n"), 0o600))
}

// compare puts load on the cluster with a backup and the one without, in turns.
func (s *BackupSize) compare(ctx context.Context, cfg BackupConfig, clusters [2]*trio.Populated) error {
	var rates, cpu [2][]float64
	for pair := range cfg.Pairs {
		cfg.Progress(fmt.Sprintf("measuring %d wallets: pair %d of %d", s.Wallets, pair+1, cfg.Pairs))
		for _, i := range []int{pair % 2, 1 - pair%2} { // neither cluster always goes first
			run, err := clusters[i].Measure(ctx)
			if err != nil {
				return err
			}
			rates[i], cpu[i] = append(rates[i], run.OpsPerS), append(cpu[i], run.CPUUSPerOp)
			s.MaxBackupAgeMS = max(s.MaxBackupAgeMS, trio.Milliseconds(run.BackupAge))
		}
	}
	all := ratios(rates[0], rates[1])
	s.OpsPerS, s.BaselineOpsPerS = stats.Median(rates[0]), stats.Median(rates[1])
	s.Ratio, s.MinRatio, s.MaxRatio = stats.Median(all), slices.Min(all), slices.Max(all)
	s.CPUUSPerOp, s.BaselineCPUUSPerOp, s.CPURatio = stats.Median(cpu[0]), stats.Median(cpu[1]), stats.Median(ratios(cpu[0], cpu[1]))
	for _, c := range clusters {
		n, err := c.Verify(ctx)
		if err != nil {
			return err
		}
		s.Verified += n
	}
	return nil
}

// ratios divides each value by its baseline, and omits it if the baseline is unknown.
func ratios(values, baselines []float64) (all []float64) {
	for i, base := range baselines {
		if base > 0 {
			all = append(all, values[i]/base)
		}
	}
	return all
}

// treeBytes adds up the files in a directory that may still change.
func treeBytes(dir string) (sum int64, err error) {
	err = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			sum += info.Size()
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	return sum, err
}
