package predecessor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// Origin is a voter's restored_from. A nil Origin means that it is not set.
type Origin struct {
	backups []Backup
	stores  []objectstore.Store
	// lifetime ends with StopReading.
	lifetime context.Context
	quit     context.CancelFunc
}

// OpenOrigin does not contact the targets.
func OpenOrigin(cfg *config.Config) (*Origin, error) {
	if len(cfg.RestoredFrom) == 0 || !cfg.HasRole(config.RoleVoter) {
		return nil, nil
	}
	directory, err := seeds.LoadDirectory(cfg.Keys.Directory, nil)
	if err != nil {
		return nil, fmt.Errorf("load the key of restored_from: %w", err)
	}
	o := &Origin{}
	for _, p := range cfg.RestoredFrom {
		segments, err := Decrypt(p, directory.BackupSigningKey())
		if err != nil {
			return nil, err
		}
		store, err := openTarget(p.Target, segments.AsOfMS)
		if err != nil {
			return nil, fmt.Errorf("restored_from: %w", err)
		}
		o.stores, o.backups = append(o.stores, store), append(o.backups, Backup{segments, segments.In(store)})
	}
	o.lifetime, o.quit = context.WithCancel(context.Background())
	return o, nil
}

// openTarget does not detach a bucket that is read as of an earlier time, which would hide its versions.
func openTarget(t config.Target, asOfMS int64) (objectstore.Store, error) {
	if asOfMS != 0 {
		return target.Open(t)
	}
	return target.OpenDetached(t)
}

// StopReading cancels current and future downloads.
func (o *Origin) StopReading() {
	if o != nil {
		o.quit()
	}
}

// Close calls StopReading and releases the connections to the targets.
func (o *Origin) Close() (err error) {
	if o == nil {
		return nil
	}
	o.StopReading()
	for _, store := range o.stores {
		err = errors.Join(err, store.Close())
	}
	return err
}

// Needed returns the clusters that hold segments beyond what is in the cluster's own backup.
// uploaded has the sequence number up to which that is complete, for each shard.
func (o *Origin) Needed(uploaded map[uint32]uint64) (clusters []string) {
	if o == nil {
		return nil
	}
	for _, b := range o.backups {
		for shard, lastSeq := range b.LastSeq {
			if uploaded[shard] < lastSeq {
				clusters = append(clusters, b.Cluster)
				break
			}
		}
	}
	return clusters
}

// Shard returns a shard's part of the origin, or nil if it has none.
func (o *Origin) Shard(id uint32) journal.SegmentOrigin {
	if s := (shardOrigin{o, id}); o != nil && s.LastSeq() > 0 {
		return s
	}
	return nil
}

type shardOrigin struct {
	*Origin

	shard uint32
}

func (s shardOrigin) LastSeq() (last uint64) {
	for _, b := range s.backups {
		last = max(last, b.LastSeq[s.shard])
	}
	return last
}

func (s shardOrigin) Segment(ctx context.Context, first uint64) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.lifetime, cancel)()
	_, content, err := Read(ctx, s.backups, s.shard, first, nil)
	if errors.Is(err, backup.ErrMissingManifest) {
		err = s.checkMounted(ctx, err)
	}
	switch {
	case err == nil:
		return content, nil
	case backup.DefectOf(err) != "":
		return nil, fmt.Errorf("%w: %w", err, fs.ErrNotExist)
	}
	return nil, fmt.Errorf("the backup in restored_from is not available: %s", err) //nolint:errorlint // ErrNotExist or EOF would be mistaken for a lost segment
}

// checkMounted returns missing, unless a target is empty like a bare mount point.
func (o *Origin) checkMounted(ctx context.Context, missing error) error {
	for _, store := range o.stores {
		if dirs, err := store.Dirs(ctx, ""); err != nil {
			return err
		} else if len(dirs) == 0 {
			return fmt.Errorf("%s is empty; mount it, or correct the setting", store)
		}
	}
	return missing
}
