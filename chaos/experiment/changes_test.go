package experiment

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/verify"
)

// The recorded runs: one of v0.1.0, and one of a build that writes down
// what it was made on. Both passed.
const (
	releasedRun = "testdata/released"
	recorded    = "testdata/recorded"
)

// files are those of a run, to be changed. An entry that is changed for one node
// is changed in its copy only.
type files struct {
	t   *testing.T
	dir string
}

func copyRun(t *testing.T, from string) *files {
	t.Helper()
	f := &files{t, filepath.Join(t.TempDir(), "run")}
	f.must(os.CopyFS(f.dir, os.DirFS(from)))
	return f
}

func (f *files) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *files) timeline(change func(*Timeline)) {
	f.t.Helper()
	e := &evidence{}
	f.must(runDir(f.dir).readJSON(timelineFile, &e.timeline.Schema, &e.timeline))
	change(&e.timeline)
	f.must(runDir(f.dir).writeJSON(timelineFile, e.timeline))
}

// event changes the events of a kind; false drops one.
func (f *files) event(kind string, change func(*Event) bool) {
	f.t.Helper()
	f.timeline(func(t *Timeline) {
		var kept []Event
		changed := false
		for _, e := range t.Events {
			if e.Kind != kind {
				kept = append(kept, e)
				continue
			}
			changed = true
			if change(&e) {
				kept = append(kept, e)
			}
		}
		if !changed {
			f.t.Fatalf("the timeline has no %s", kind)
		}
		t.Events = kept
	})
}

// history changes the records, which come in order of their return, and corrects
// their number: a change is to be seen for what it is.
func (f *files) history(change func([]history.Record) []history.Record) {
	f.t.Helper()
	records, err := runDir(f.dir).history()
	f.must(err)
	records = change(records)
	file, err := os.Create(runDir(f.dir).path(historyFile))
	f.must(err)
	w := history.NewWriter(file)
	for _, r := range records {
		w.Write(r)
	}
	f.must(errors.Join(w.Close(), file.Close()))
	f.timeline(func(t *Timeline) { t.Records = len(records) })
}

// record changes one record of a kind in the middle of the history.
func (f *files) record(kind string, change func(*history.Record)) {
	f.t.Helper()
	f.history(func(records []history.Record) []history.Record {
		change(&records[f.middle(records, kind)])
		return records
	})
}

func (f *files) middle(records []history.Record, kind string) int {
	f.t.Helper()
	for i := range records {
		if r := &records[(len(records)/2+i)%len(records)]; r.Kind == kind && r.Effect == history.Applied && !r.RoundOpen {
			return (len(records)/2 + i) % len(records)
		}
	}
	f.t.Fatalf("the history has no %s", kind)
	return 0
}

// drop removes the records that fit.
func (f *files) drop(fits func(history.Record) bool) {
	f.t.Helper()
	f.history(func(records []history.Record) []history.Record {
		kept := slices.DeleteFunc(slices.Clone(records), fits)
		if len(kept) == len(records) {
			f.t.Fatal("no record fits")
		}
		return kept
	})
}

// scenario changes the text of the scenario.
func (f *files) scenario(old, by string) {
	f.t.Helper()
	f.edit(runDir(f.dir).path(scenarioFile), old, by)
}

func (f *files) copyOf(node string) string { return filepath.Join(f.dir, ledgerDir, node+".json") }

func (f *files) remove(nodes ...string) {
	f.t.Helper()
	for _, node := range nodes {
		f.must(os.Remove(f.copyOf(node)))
	}
}

// replace changes the text of a node's copy.
func (f *files) replace(node, old, by string) {
	f.t.Helper()
	f.edit(f.copyOf(node), old, by)
}

func (f *files) edit(path, old, by string) {
	f.t.Helper()
	text, err := os.ReadFile(path)
	f.must(err)
	if !strings.Contains(string(text), old) {
		f.t.Fatalf("%s has no %q", filepath.Base(path), old)
	}
	f.must(os.WriteFile(path, []byte(strings.Replace(string(text), old, by, 1)), 0o600))
}

// ledger writes the copies of some nodes anew, as they would be if the nodes had
// said something else.
func (f *files) ledger(nodes []string, change func(*told)) {
	f.t.Helper()
	dir := filepath.Join(f.dir, ledgerDir)
	copies, err := verify.OpenCopies(dir)
	f.must(err)
	for _, node := range copies {
		if slices.Contains(nodes, node.Name()) {
			f.must(verify.Copy(f.t.Context(), dir, f.hear(node, change)))
		}
	}
}

// told is what a node says of shard 1.
type told struct {
	verify.Node
	head    *edgereelv1.ShardHead
	entries []*edgereelv1.JournalEntry
}

func (f *files) hear(node verify.Node, change func(*told)) *told {
	f.t.Helper()
	shards, err := node.GetShards(f.t.Context())
	f.must(err)
	n := &told{Node: node, head: shards.GetShards()[0]}
	f.must(node.ReadJournal(f.t.Context(), 1, 1, 0, func(e *edgereelv1.JournalEntry) error {
		n.entries = append(n.entries, e)
		return nil
	}))
	change(n)
	return n
}

func (n *told) GetShards(context.Context) (*edgereelv1.GetShardsResponse, error) {
	return &edgereelv1.GetShardsResponse{Node: n.Name(), Shards: []*edgereelv1.ShardHead{n.head}}, nil
}

func (n *told) ReadJournal(_ context.Context, _ uint32, _, _ uint64, visit func(*edgereelv1.JournalEntry) error) error {
	for _, e := range n.entries {
		if err := visit(e); err != nil {
			return err
		}
	}
	return nil
}

// TestVerify_Recorded: runs that passed pass again, also those of v0.1.0.
func TestVerify_Recorded(t *testing.T) {
	for _, run := range []string{releasedRun, recorded} {
		r, err := Verify(t.Context(), copyRun(t, run).dir)
		if err != nil {
			t.Fatal(err)
		}
		if r.Verdict != Pass || r.Acknowledged < 100 || r.Revealed == 0 {
			t.Errorf("%s: %s with %d acknowledged: %q", run, r.Verdict, r.Acknowledged, r.Reasons)
		}
	}
}

// TestVerify_Legal changes a history to another one that is as good.
func TestVerify_Legal(t *testing.T) {
	attempts := func(effects ...string) func(*files) {
		return func(f *files) {
			f.history(func(records []history.Record) []history.Record {
				i := f.middle(records, history.KindPlay)
				r := records[i]
				span := (r.ReturnNS - r.CallNS) / int64(len(effects))
				for n, effect := range effects {
					records = append(records, history.Record{
						Schema: history.Schema, Wallet: r.Wallet, Kind: r.Kind, Key: r.Key, StakeMinor: r.StakeMinor, Session: r.Session, Step: r.Step,
						CallNS: r.CallNS + int64(n)*span, ReturnNS: r.CallNS + int64(n+1)*span, Effect: effect, Code: "x", Attempts: 1,
					})
				}
				return slices.Delete(records, i, i+1)
			})
		}
	}
	for name, change := range map[string]func(*files){
		"refused, then unknown":       attempts(history.NotApplied, history.Unknown),
		"to be retried, then unknown": attempts(history.NotAppliedRetryable, history.Unknown),
		"unknown, then refused":       attempts(history.Unknown, history.NotApplied),
		"unknown, then to be retried": attempts(history.Unknown, history.NotAppliedRetryable),
		"unknown":                     attempts(history.Unknown),
	} {
		f := copyRun(t, recorded)
		change(f)
		if r, err := Verify(t.Context(), f.dir); err != nil || r.Verdict != Pass {
			t.Errorf("%s: %v, %+v", name, err, r.Reasons)
		}
	}
}
