package drill_test

import (
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/testkit/oldbackup"
)

// separateGroups rewrites the backup of prod in format 1, in which groups share no file, so
// that a test can change one of them alone.
func (l lost) separateGroups(t *testing.T) {
	t.Helper()
	r, w := l.reader(t, "prod"), l.writer(t)
	for _, group := range r.Keys.Groups() {
		head := must(r.Head(t.Context(), group))(t)
		if head.Batched.First > 0 {
			must(w.Unbatch(t.Context(), group, head))(t)
		}
		head.Serial, head.Batched = 0, backup.Batched{}
		oldbackup.PutHead(t, w.Series, r.Keys.SigningKey, group, head)
	}
	for _, dir := range []string{"heads", "batches"} {
		check(t, os.RemoveAll(filepath.Join(l.target, "prod", r.ID, dir)))
	}
}

func testDamagedBatches(t *testing.T, l lost) {
	r := l.reader(t, "prod")
	chain := must(r.Chain(t.Context(), 1, backup.Latest))(t)
	last := chain.Entries[len(chain.Entries)-1]
	if !last.InBatch() {
		t.Fatalf("the backup ends with %s", last.Name)
	}
	for defect, seed := range map[string]func(*damage){
		"truncated_tail":   func(d *damage) { d.remove(path.Dir(last.Name)) },
		"missing_manifest": func(d *damage) { d.remove(path.Dir(r.HeadsName("eu"))) },
		"corrupt_manifest": func(d *damage) { d.remove(path.Dir(last.Name)); d.put(last.Name, []byte("{")) },
		"corrupt_object": func(d *damage) {
			var file map[string]any
			var batch struct{ Objects [][]byte }
			check(t, json.Unmarshal(d.read(last.Name), &file))
			check(t, json.Unmarshal(d.read(last.Name), &batch))
			for _, object := range batch.Objects {
				object[len(object)-1] ^= 1
			}
			file["objects"] = batch.Objects
			d.put(last.Name, must(json.Marshal(file))(t))
		},
	} {
		d := &damage{lost: l.copy(t), t: t}
		seed(d)
		wantFinding(t, defect, "backup", "verify", "--target", d.target)
		if defect != "truncated_tail" { // which TestOffSite restores
			d.refuses(t, cli.ExitFailed, defect, "prod-2", "--yes")
		}
	}
}

func (d *damage) put(name string, content []byte) {
	check(d.t, os.MkdirAll(filepath.Join(d.target, path.Dir(name)), 0o700))
	d.write(name, content)
}
