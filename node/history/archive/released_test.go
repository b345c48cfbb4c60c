package archive

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// An earlier release writes two packs' worth of segments and one more record.
const (
	releasedSegment = 3
	releasedPack    = journal.PackSegments * releasedSegment
	releasedRecords = 2*releasedPack + 1
)

// writeWith runs testdata/writer on a release's code, and returns the hashes that it prints.
func writeWith(t *testing.T, r released.Release, dir, kind string) string {
	t.Helper()
	files, archived := []string{"main.go"}, 0
	if kind == "target" && r == released.V030 { // this package had another path
		kind = "target_v030"
	}
	if kind != "disk" {
		files, archived = append(files, "archiving.go", kind+".go"), journal.PackSegments
	}
	source, replace := r.Source(t), map[string]string{}
	for _, name := range files {
		path, err := filepath.Abs(filepath.Join("testdata", "writer", name))
		must(t, err)
		if !r.Before(released.V090) {
			path = withNamesOfV090(t, path)
		}
		replace[filepath.Join(source, "cmd", "writer", name)] = path
	}
	inputs.Files(t, "testdata/writer")
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600))
	numbers := strings.Fields(fmt.Sprintln(r.LedgerVersion, releasedSegment, releasedRecords, archived))
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"-C", source, "run", "-trimpath", "-overlay", filepath.Join(dir, "overlay.json"), "./cmd/writer", dir}, numbers...)...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	must(t, err)
	return string(out)
}

// withNamesOfV090 returns a copy of one of the writer's files for the packages as v0.9.0 named them.
func withNamesOfV090(t *testing.T, path string) string {
	t.Helper()
	names := strings.NewReplacer(
		`edgereel/storage"`, `edgereel/storage/journal"`,
		"internal/backup/archive", "node/history/archive",
		"storage.JournalConfig", "journal.Config",
		"storage.OpenJournal", "journal.Open",
		"storage.", "journal.",
		"j.Archive(ref)", "j.ArchiveContext(context.Background(), ref)",
		"import \"", "import \"context\"\nimport \"",
	)
	source, err := os.ReadFile(path)
	must(t, err)
	renamed := filepath.Join(t.TempDir(), filepath.Base(path))
	must(t, os.WriteFile(renamed, []byte(names.Replace(string(source))), 0o600))
	return renamed
}

// hashesOf prints what writeWith returns, after recomputing every leaf and digest.
func hashesOf(t *testing.T, j *journal.Journal) string {
	t.Helper()
	var out strings.Builder
	must(t, j.Verify(t.Context(), context.Context.Err))
	must(t, j.Scan(1, releasedRecords, func(r journal.Record) error {
		fmt.Fprintf(&out, "record %d %x\n", r.Seq, r.Hash())
		return (&wallet.Record{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result}).Verify()
	}))
	for _, ref := range j.Sealed() {
		fmt.Fprintf(&out, "segment %d %x\n", ref.First, ref.Digest)
	}
	return out.String()
}

// firstWith maps each place of a journal's segments to the first release that had it.
var firstWith = map[string]released.Release{"disk": released.V010, "folder": released.V020, "target": released.V030}

// TestReleased_ConvertsToPacks packs the segments that the latest release's code has written.
func TestReleased_ConvertsToPacks(t *testing.T) {
	tier.CI(t)
	for kind := range firstWith {
		t.Run(kind, func(t *testing.T) { convert(t, released.Latest(), kind) })
	}
}

// TestLong_ReleasedConvertsToPacks is TestReleased_ConvertsToPacks for the older releases.
func TestLong_ReleasedConvertsToPacks(t *testing.T) {
	tier.Long(t)
	for kind, since := range firstWith {
		t.Run(kind, func(t *testing.T) {
			released.Older(t, since, func(t *testing.T, r released.Release) { convert(t, r, kind) })
		})
	}
}

func convert(t *testing.T, r released.Release, kind string) {
	dir := t.TempDir()
	node := config.Config{Node: "a", Roles: []config.Role{config.RoleVoter}}
	node.Keys.Directory, node.Storage.Archive.Target.URL = filepath.Join(dir, "directory.json"), filepath.Join(dir, "archive")
	directory, err := seeds.NewDirectory(rand.Reader)
	must(t, err)
	must(t, directory.Save(node.Keys.Directory))
	must(t, os.Mkdir(node.Storage.Archive.Target.URL, 0o700))
	want := writeWith(t, r, dir, kind)

	open := func() *journal.Journal {
		cfg := journal.Config{Dir: filepath.Join(dir, "journal"), Shard: 2, SegmentRecords: releasedSegment, Archive: filepath.Join(dir, "archive", "00000002")}
		if kind == "target" {
			all, err := Open(&node, time.Now)
			must(t, err)
			cfg.ArchiveStore = all.Shard(2)
		}
		j, err := journal.Open(cfg)
		must(t, err)
		return j
	}
	count := func(pattern string) int {
		local, _ := filepath.Glob(filepath.Join(dir, "journal", pattern))
		archived, _ := filepath.Glob(filepath.Join(dir, "archive", "*", "*", pattern))
		return len(local) + len(archived)
	}
	if n := count("*.seg*"); n != 2*journal.PackSegments+1 {
		t.Fatalf("%s wrote %d segments", r, n)
	}
	j := open()
	for packed := true; packed; {
		packed, err = j.Pack(t.Context())
		must(t, err)
	}
	packed, err := j.PackArchived(t.Context(), releasedPack)
	must(t, err)
	must(t, j.Close())
	if packed != (kind != "disk") || count("*.seg*") != 1 || count("*.pack*") != 2 {
		t.Errorf("the archive was packed: %t; there are %d segments and %d packs", packed, count("*.seg*"), count("*.pack*"))
	}
	j = open()
	defer j.Close()
	if got := hashesOf(t, j); got != want {
		t.Errorf("the packs have the hashes\n%s\nbut %s wrote\n%s", got, r, want)
	}
}
