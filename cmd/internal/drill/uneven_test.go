package drill_test

import (
	"io"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/oldbackup"
)

// Shard 1's backup ended an hour before the others, as in the directory of a host that gave it up.
func testUnevenEnds(t *testing.T, l lost) {
	ctx, old, blobs := t.Context(), l.reader(t, "prod"), l.manifests(t, backup.KindBlob)
	l.target = t.TempDir()
	w := must(backup.NewWriter(backup.WriterConfig{
		Store: objectstore.Dir{Root: l.target}, Cluster: "prod", Node: "eu", Recipients: []string{l.recipient}, SigningKey: old.Keys.SigningKey,
	}))(t)
	put := func(m backup.Manifest) backup.Manifest {
		return must(w.Put(ctx, m, func(out io.Writer) error { return old.Copy(ctx, out, m) }))(t)
	}
	for _, m := range slices.Concat(blobs, []backup.Manifest{must(old.NewestKeys(ctx))(t)}) {
		put(m)
	}
	for _, group := range old.Keys.Groups() {
		for m, err := range old.Manifests(ctx, backup.KindSegment, group) {
			put(must(m, err)(t))
		}
		snapshot := must(old.Chain(ctx, group, backup.Latest))(t).Snapshot
		if group == 1 {
			snapshot.RestorePointMS -= time.Hour.Milliseconds()
		}
		oldbackup.PutHead(t, w.Series, old.Keys.SigningKey, group, backup.Head{Position: snapshot.Position, Snapshot: new(put(snapshot))})
	}
	wantFinding(t, "uneven_ends", l.command("verify")...)
	wantFinding(t, "uneven_ends", "backup", "verify", "--target", l.target)
	l.refuses(t, cli.ExitFailed, "uneven_ends", "prod-2", "--yes")
	if r := l.restore(t, "prod-2", "--allow-missing"); len(r.Backup.Missing) != 1 {
		t.Errorf("ignored %q", r.Backup.Missing)
	}
}
