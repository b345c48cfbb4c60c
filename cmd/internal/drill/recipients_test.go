package drill_test

import (
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/oldbackup"
)

// A later series for another recipient has the newest state, and at first no segments.
func testNewRecipient(t *testing.T, l lost) {
	l.separateGroups(t)
	ctx, old, next := t.Context(), l.reader(t, "prod"), newTarget(t)
	next.target = l.target
	w := must(backup.NewWriter(backup.WriterConfig{Store: old.Store, Cluster: "prod", Node: "eu", Recipients: []string{next.recipient}, SigningKey: old.Keys.SigningKey}))(t)
	upload := func(all ...backup.Manifest) {
		for _, m := range all {
			must(w.Put(ctx, m, func(out io.Writer) error { return old.Copy(ctx, out, m) }))(t)
		}
	}
	upload(append(l.manifests(t, backup.KindBlob), must(old.NewestKeys(ctx))(t))...)
	for _, group := range old.Keys.Groups() {
		chain, head := must(old.Chain(ctx, group, backup.Latest))(t), must(old.Head(ctx, group))(t)
		upload(append(chain.Entries, chain.Snapshot)...)
		head.RestorePointMS += 60_000
		oldbackup.PutHead(t, w.Series, old.Keys.SigningKey, group, head)
	}
	l.refuses(t, cli.ExitFailed, "may hold newer player blocks", "prod-2", "--yes")
	next.refuses(t, cli.ExitFailed, "missing_segment", "prod-2", "--yes")
	both := l
	both.identity = filepath.Join(t.TempDir(), "both.txt")
	check(t, os.WriteFile(both.identity, slices.Concat(must(os.ReadFile(l.identity))(t), must(os.ReadFile(next.identity))(t)), 0o600))
	if r := both.restore(t, "prod-2", "--time", l.beforeWrong()); r.Restored.UndoneCash != 5 {
		t.Errorf("a restore across both series: %+v", r)
	}

	d := &damage{lost: l, t: t}
	for _, group := range old.Keys.Groups() { // the upload finishes, and the old series expires
		for m, err := range old.Manifests(ctx, backup.KindSegment, group) {
			upload(must(m, err)(t))
		}
		for _, name := range []string{"snapshots", "entries", "head.json"} {
			d.remove(path.Join(path.Dir(old.HeadName(group)), name))
		}
	}
	if v := runJSON[restore.Verification](t, 0, next.command("verify")...); v.Decrypted == 0 || v.Decrypted == v.Objects {
		t.Errorf("the new key must decrypt only the new series: %+v", v)
	}
}
