package restore

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// maxEndSpread is more than the ends of healthy shards differ at the longest upload interval.
const maxEndSpread = 5 * time.Minute

// load reads the state to restore, and fails unless the backup has what that state needs. It is
// the first phase of a restore and of a drill, and a verification runs it in memory.
func (r *run) load(ctx context.Context) error {
	for _, id := range r.newest.Keys.Shards {
		if r.restores(id) {
			r.shards = append(r.shards, &shard{ShardResult: ShardResult{Shard: id, OmittedSeq: r.omittedSeq(id), PrunedSeq: r.pruned(id).Last}})
		}
	}
	for _, phase := range []func(context.Context) error{r.loadRegistry, r.checkKeys, r.reconcilePlacement, r.loadShards, r.findBlobs, r.loadKeyFiles} {
		if err := phase(ctx); err != nil {
			return err
		}
	}
	if !r.needsJournals() || r.area != nil {
		return nil
	}
	return r.findAncestors(ctx)
}

// needsJournals is false for a verification, unless only the journal can tell whether another
// cluster is an ancestor.
func (r *run) needsJournals() bool {
	return r.workDir != "" || !r.hasRecordedOrigin() && len(r.related)+len(r.relatives.undecided) > 0
}

// rehearse reads the states that Run would read, including the related ones, and writes nothing.
func (j *Job) rehearse(ctx context.Context) (err error) {
	r := &run{Job: j, plan: provision.Plan{Voters: func(int) []string { return []string{"verify"} }}}
	if err = r.load(ctx); err == nil {
		_, err = r.newestBlocks(ctx)
	}
	return errors.Join(err, r.closeShards())
}

func (r *run) closeShards() (err error) {
	for _, s := range r.shards {
		err = errors.Join(err, s.close())
	}
	return err
}

// checkEnds reports a shard whose backup ends long before another one's. beganMS is when the first
// chain was read, because a running cluster extends the others meanwhile.
func checkEnds(chains map[uint32]backup.Chain, beganMS int64) error {
	var earliest, latest uint32
	endMS := func(shard uint32) int64 { return min(chains[shard].End.RestorePointMS, beganMS) }
	for shard := range chains {
		if shard == backup.Registry { // it may be waiting for the upload of a module
			continue
		}
		if earliest == 0 || endMS(shard) < endMS(earliest) {
			earliest = shard
		}
		if latest == 0 || endMS(shard) > endMS(latest) {
			latest = shard
		}
	}
	if endMS(latest)-endMS(earliest) <= maxEndSpread.Milliseconds() {
		return nil
	}
	return fmt.Errorf("%w: shard %d ends at %s, and others continue until %s, so it was down or its later operations are in another target",
		ErrUnevenEnds, earliest, TimeText(endMS(earliest)), TimeText(endMS(latest)))
}

// checkKeys checks that the bundle has the rotated keys of the newest trust record.
func (r *run) checkKeys(context.Context) error {
	newest, err := r.newestRecord()
	if err != nil {
		return err
	}
	for _, key := range newest.Keys {
		// The new cluster gets its own CA, and a staged key has never been used.
		if key.Needed() && key.Kind != keystore.KindAuthority && key.State != keystore.Staged && r.newest.Keys.Rotated[key.ID] == nil {
			if err := r.tolerate(fmt.Errorf("%w: the backup lacks the %s key %s", backup.ErrMissingKey, key.Kind, key.ID)); err != nil {
				return err
			}
		}
	}
	return nil
}

// findBlobs lists the blobs, and checks that the required game modules are among them.
func (r *run) findBlobs(ctx context.Context) error {
	stored := map[string]bool{}
	for m, err := range r.newest.Manifests(ctx, backup.KindBlob, backup.Registry) {
		if err == nil {
			r.blobs, stored[m.Digest] = append(r.blobs, m), true
		} else if r.tolerate(err) != nil {
			return err
		}
	}
	var required [][32]byte
	for _, digest := range r.registry.State().Hold().Modules {
		required = append(required, digest)
	}
	for _, s := range r.shards {
		// The registry lists the later releases, unless its backup was waiting for their
		// modules. The shards then return to its releases.
		for _, digest := range s.state.Shard.Pinned() {
			required = append(required, digest)
		}
	}
	for _, digest := range required {
		if !stored[hex.EncodeToString(digest[:])] {
			if err := r.tolerate(fmt.Errorf("%w: the backup lacks the game module %x", ErrMissingModule, digest)); err != nil {
				return err
			}
		}
	}
	return nil
}
