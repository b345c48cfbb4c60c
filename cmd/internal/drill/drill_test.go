package drill_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/drill"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/loopback"
)

func testDrill(t *testing.T, l lost) {
	before, r := l.files(t), l.reader(t, "prod")
	if v := runJSON[restore.Verification](t, 0, l.command("verify")...); v.Objects < 10 || v.WithoutHistoryKey > 0 || v.Decrypted != v.Objects {
		t.Errorf("with the identity: %+v", v)
	}
	if out, _ := run(t, 0, "backup", "verify", "--target", l.target); !strings.Contains(out, "contents  not checked") {
		t.Errorf("without the identity:\n%s", out)
	}
	work, file := t.TempDir(), filepath.Join(t.TempDir(), "report.json")
	out, _ := run(t, 0, l.command("drill", "--signer", r.Signer(), "--work-dir", work, "--report", file)...)
	t.Log(out)
	var report drill.Report
	check(t, json.Unmarshal(must(os.ReadFile(file))(t), &report))
	if len(report.Phases) != 8 || slices.ContainsFunc(report.Phases, func(p drill.Phase) bool { return p.Result != drill.Passed }) {
		t.Errorf("phases: %+v", report.Phases)
	}
	if last, _, err := r.Drills(t.Context()); err != nil || !last.Passed || last.RestorePointMS < r.RestorePointMS {
		t.Errorf("recorded %+v, %v", last, err)
	}
	after := l.files(t)
	maps.DeleteFunc(after, func(name string, _ []byte) bool { return path.Base(name) == "drill-passed.json" })
	if !maps.EqualFunc(before, after, bytes.Equal) {
		t.Error("the drill changed the backup")
	}
	wantEmpty(t, work)
}

func wantEmpty(t *testing.T, dir string) {
	t.Helper()
	if left := must(os.ReadDir(dir))(t); len(left) > 0 {
		t.Errorf("%v was left behind", left)
	}
}

// damage changes a copy of the backup. Chain is the newest one of shard 1.
type damage struct {
	lost
	backup.Chain

	t     *testing.T
	flags []string
}

func newDamage(t *testing.T, l lost) *damage {
	t.Helper()
	l = l.copy(t)
	l.separateGroups(t)
	return &damage{lost: l, t: t, Chain: must(l.reader(t, "prod").Chain(t.Context(), 1, backup.Latest))(t)}
}

func (d *damage) remove(name string) { check(d.t, os.RemoveAll(filepath.Join(d.target, name))) }

func (d *damage) read(name string) []byte {
	return must(os.ReadFile(filepath.Join(d.target, name)))(d.t)
}

func (d *damage) write(name string, content []byte) {
	check(d.t, os.WriteFile(filepath.Join(d.target, name), content, 0o600))
}

func (d *damage) flip(m backup.Manifest) {
	content := d.read(m.Object.Name)
	content[len(content)/2] ^= 1
	d.write(m.Object.Name, content)
}

// removeEntry removes every manifest that covers an index. Ranges overlap after a failover.
func (d *damage) removeEntry(index uint64) {
	for _, m := range d.manifests(d.t, backup.KindEntries) {
		if m.First <= index && index <= m.Index {
			d.remove(m.Name)
		}
	}
}

func testDefects(t *testing.T, l lost) {
	const onlyDrill, alsoVerify = false, true
	for name, c := range map[string]struct {
		want   string
		verify bool
		seed   func(*damage)
	}{
		"flipped byte in a snapshot": {"corrupt_object", alsoVerify, func(d *damage) { d.flip(d.Snapshot) }},
		"flipped byte in a segment":  {"corrupt_object", alsoVerify, func(d *damage) { d.flip(d.manifests(d.t, backup.KindSegment)[0]) }},
		"deleted object":             {"missing_object", alsoVerify, func(d *damage) { d.remove(d.Entries[0].Object.Name) }},
		"truncated object":           {"truncated_object", alsoVerify, func(d *damage) { d.write(d.Snapshot.Object.Name, d.read(d.Snapshot.Object.Name)[:300]) }},
		"deleted entries":            {"missing_entries", alsoVerify, func(d *damage) { d.removeEntry(d.Snapshot.Index + 1) }},
		"truncated tail":             {"truncated_tail", alsoVerify, func(d *damage) { d.removeEntry(d.End.Index) }},
		"swapped manifest":           {"swapped_manifest", alsoVerify, func(d *damage) { d.write(d.Entries[0].Name, d.read(d.Entries[1].Name)) }},
		"garbled manifest":           {"corrupt_manifest", alsoVerify, func(d *damage) { d.write(d.Snapshot.Name, []byte("{")) }},
		"deleted head":               {"missing_manifest", alsoVerify, func(d *damage) { d.remove(d.reader(d.t, "prod").HeadName(1)) }},
		"deleted shard":              {"no_backup", alsoVerify, func(d *damage) { d.remove(path.Dir(path.Dir(d.Snapshot.Name))) }},
		"deleted segment":            {"missing_segment", alsoVerify, func(d *damage) { d.remove(d.manifests(d.t, backup.KindSegment)[1].Name) }},
		"deleted modules":            {"missing_module", alsoVerify, func(d *damage) { d.remove(path.Dir(d.manifests(d.t, backup.KindBlob)[0].Name)) }},
		"another identity":           {"wrong_key", alsoVerify, func(d *damage) { d.identity = newTarget(d.t).identity }},
		"another signer":             {"wrong_signer", alsoVerify, func(d *damage) { d.flags = []string{"--signer", strings.Repeat("0", 32)} }},
		"old backup":                 {"stale_backup", onlyDrill, func(d *damage) { d.flags = []string{"--max-age", "1ms"} }},
		"edited manifest": {"bad_signature", alsoVerify, func(d *damage) {
			var envelope map[string]any
			var signed struct{ Payload []byte }
			check(d.t, json.Unmarshal(d.read(d.Snapshot.Name), &envelope))
			check(d.t, json.Unmarshal(d.read(d.Snapshot.Name), &signed))
			envelope["payload"] = bytes.Replace(signed.Payload, []byte(`"seq":`), []byte(`"seq":1`), 1)
			d.write(d.Snapshot.Name, must(json.Marshal(envelope))(d.t))
		}},
		"diverged replica": {"chain_mismatch", alsoVerify, func(d *damage) {
			d.Entries[0].Hash = d.early.Hash
			check(d.t, d.writer(d.t).PutManifest(d.t.Context(), d.Entries[0]))
		}},
		"lost rotated keys": {"missing_key", alsoVerify, func(d *damage) {
			keys := d.reader(d.t, "prod").Keys
			keys.Rotated = nil
			w := d.writer(d.t)
			d.remove(must(w.NewestKeys(d.t.Context()))(d.t).Name)
			must(w.PutKeys(d.t.Context(), keys, time.Now().UnixMilli()))(d.t)
		}},
	} {
		loopback.Step(t, name, func(t *testing.T) {
			d, work := newDamage(t, l), t.TempDir()
			series := d.reader(t, "prod").Series
			c.seed(d)
			report := runJSON[drill.Report](t, cli.ExitVerdict, d.command("drill", append(d.flags, "--work-dir", work)...)...)
			if report.Failure != c.want || report.Phases[len(report.Phases)-1].Result != drill.NotRun {
				t.Errorf("the drill failed with %s, want %s: %+v", report.Failure, c.want, report.Phases)
			}
			if last, _, err := series.Drills(t.Context()); err != nil || last.Failure != c.want {
				t.Errorf("recorded %+v, %v", last, err)
			}
			if wantEmpty(t, work); c.verify {
				wantFinding(t, c.want, d.command("verify", d.flags...)...)
			}
		})
	}
	loopback.Step(t, "before the newest snapshot, without the identity", func(t *testing.T) {
		d := newDamage(t, l)
		d.flip(*l.early.Snapshot)
		d.removeEntry(l.early.Index + 1)
		wantFinding(t, "corrupt_object", "backup", "verify", "--target", d.target)
		wantFinding(t, "missing_entries", "backup", "verify", "--target", d.target)
		wantFinding(t, "no_backup", "backup", "verify", "--target", d.target, "--cluster-id", "other")
	})
}

func wantFinding(t *testing.T, defect string, args ...string) {
	t.Helper()
	v := runJSON[restore.Verification](t, cli.ExitVerdict, args...)
	if !slices.ContainsFunc(v.Findings, func(f restore.Finding) bool { return f.Defect == defect }) {
		t.Errorf("verify found %+v, want %s", v.Findings, defect)
	}
}
