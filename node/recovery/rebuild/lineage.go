package rebuild

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/storage/objectstore/target"
	"github.com/edgereel/edgereel/wallet"
)

// targetTimeout limits how long a recovery waits for the backup target, which may be lost too.
const targetTimeout = 15 * time.Second

var errUsedID = errors.New("the cluster ID has been used before")

func (cfg *Config) dataDirs() []string { return append([]string{cfg.Node.Data}, cfg.OtherDirs...) }

// readLineage returns the records of all survivors and of the backup target. It describes the
// target's if it cannot read them, because that must not prevent a recovery.
func (cfg *Config) readLineage(ctx context.Context) (tree lineage.Tree, missing []string) {
	tree, err := cfg.readTarget(ctx)
	if err != nil {
		missing = []string{fmt.Sprintf("the backup target's records of earlier restores and later operations (%v)", err)}
	}
	for _, dir := range cfg.dataDirs() {
		own, _ := lineage.Load(dir) // nor must a damaged file
		tree = tree.With(own.Records()...)
	}
	return tree, missing
}

func (cfg *Config) readTarget(ctx context.Context) (lineage.Tree, error) {
	if !cfg.Node.Backup.Enabled() {
		return lineage.Tree{}, nil
	}
	keys, err := cfg.openKeys(cfg.Node.Data, nil)
	if err != nil || keys.View().SharedKeys().Directory == nil {
		return lineage.Tree{}, errors.Join(errors.New("the directory key is unreadable"), err)
	}
	store, err := target.OpenDetached(cfg.Node.Backup.Target)
	if err != nil {
		return lineage.Tree{}, err
	}
	defer func() { _ = store.Close() }() // only read
	ctx, cancel := context.WithTimeout(ctx, targetTimeout)
	defer cancel()
	t := &lineage.Target{Store: store, Signer: backup.SignerOf(keys.View().SharedKeys().Directory.BackupSigningKey())}
	tree, err := t.Read(ctx)
	if err != nil {
		return tree, err
	}
	return tree, cfg.readBackupEnds(ctx, t)
}

// readBackupEnds notes how far each shard can be restored. The heads that say so are not encrypted.
func (cfg *Config) readBackupEnds(ctx context.Context, t *lineage.Target) error {
	backups, err := t.Backups(ctx)
	cfg.backupEnds = lineage.Positions{}
	for _, series := range backups[cfg.Node.Cluster] {
		for _, s := range cfg.Sources {
			head, headErr := series.Head(ctx, s.Group)
			if !errors.Is(headErr, backup.ErrMissingManifest) {
				err = cmp.Or(err, headErr)
			}
			if headErr == nil && head.RestorableMS() != 0 {
				cfg.backupEnds[s.Group] = max(cfg.backupEnds[s.Group], head.Seq)
			}
		}
	}
	return err
}

// checkID rejects an ID that is known from a restore. The new cluster would inherit that role, and
// so count as a test copy or refuse writes (PROTOCOL 46).
func (cfg *Config) checkID(tree lineage.Tree) error {
	known := tree.Of(cfg.Cluster)
	startsOver := known.Revision == 0 && known.Parent == cfg.Node.Cluster // only a recovery writes revision 0
	if !startsOver && slices.Contains(tree.Clusters(), cfg.Cluster) {
		return fmt.Errorf("%w: `edgereel backup list` shows %q, so pass a new ID to --to", errUsedID, cfg.Cluster)
	}
	return nil
}

// chooseEpoch sets the epoch of all shards (PROTOCOL 22). It refuses disks that a restore has
// replaced or that are behind the backup, or describes what they lack if that is allowed.
func (cfg *Config) chooseEpoch(tree lineage.Tree, shards map[uint32]*wallet.Shard) (missing []string, _ error) {
	if successor := tree.ReplacedBy(cfg.Node.Cluster); successor != "" {
		missing = append(missing, fmt.Sprintf("the payments and blocks of cluster %s, which has taken over from %s", successor, cfg.Node.Cluster))
	}
	var shown uint32
	for _, id := range slices.Sorted(maps.Keys(shards)) {
		if area := tree.AreaOf(cfg.Node.Cluster, id); shards[id].Head().Epoch < area.Epoch {
			missing = append(missing, fmt.Sprintf("the payments and blocks of shard %d since area %s was restored on other disks", id, area.Name))
		} else if own, end := shards[id].Head().Seq, cfg.backupEnds[id]; own < end {
			missing = append(missing, fmt.Sprintf("sequences %d to %d of shard %d, which the backup has", own+1, end, id))
		}
		epoch, err := shardsettings.HighestEpoch(shards[id])
		if err != nil {
			return nil, fmt.Errorf("read the epochs of shard %d: %w", id, err)
		}
		shown = max(shown, epoch)
	}
	if len(missing) > 0 && !cfg.AllowReplaced {
		return nil, fmt.Errorf("the new cluster would lack %s: recover from newer disks, or use `edgereel backup restore`; to accept the loss, pass --allow-missing", missing[0])
	}
	cfg.epoch = tree.NextEpoch(shown)
	return missing, nil
}

// recordEpoch tells the old disks that the epoch is taken, and the new voter, which tells the target.
func (cfg *Config) recordEpoch(tree lineage.Tree, staging string) error {
	tree = tree.WithEpoch(cfg.epoch)
	for _, dir := range append(cfg.dataDirs(), staging) {
		if err := tree.Save(dir); err != nil {
			return fmt.Errorf("record the new epoch: %w", err)
		}
	}
	return nil
}
