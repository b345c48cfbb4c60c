package strictraft

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

// told is a guard of x that was given answers, one after the other.
func told(joins bool, answers ...Hello) *Guard {
	g := openGuard("x")
	g.cfg.Life, g.joins, g.log = Life{"new", 1, "run"}, joins, slog.New(slog.DiscardHandler)
	g.heard, g.evidence = map[string]bool{}, map[string]Mark{}
	for _, a := range answers {
		g.takeAll([]string{a.Node}, []*Hello{&a})
	}
	return g
}

// TestGuard_ForgotAsOthersTell: a voter with a new disk was heard before another one told
// of its old disk. It counts no more.
func TestGuard_ForgotAsOthersTell(t *testing.T) {
	forgot := Hello{Node: "a", Life: Life{"empty", 1, "run"}}
	old := Mark{Life: Life{"old", 5, "run"}, Term: 7, LogTerm: 7, Index: 90}
	g := told(false, forgot, Hello{Node: "b", Marks: map[string]Mark{"a": old}}, forgot)
	if g.heard["a"] || !g.heard["b"] {
		t.Errorf("heard are %v", g.heard)
	}
	// Both answer the same question, in either order.
	remembers := Hello{Node: "b", Marks: map[string]Mark{"a": old}}
	for _, nodes := range [][]string{{"a", "b"}, {"b", "a"}} {
		answers := map[string]*Hello{"a": &forgot, "b": &remembers}
		g = told(false)
		g.takeAll(nodes, []*Hello{answers[nodes[0]], answers[nodes[1]]})
		if g.heard["a"] || !g.heard["b"] {
			t.Errorf("answers of %v: heard are %v", nodes, g.heard)
		}
	}
}

// TestGuard_FoundedWithThisFolder: a voter that has never met a replica does not show that
// the group was founded with its disk.
func TestGuard_FoundedWithThisFolder(t *testing.T) {
	for folder, want := range map[string]bool{"": false, "new": true} {
		g := told(false, Hello{Node: "a", Founded: true, Marks: map[string]Mark{"x": {Life: Life{Folder: folder}}}})
		if g.founded != want {
			t.Errorf("founded with folder %q: %v", folder, g.founded)
		}
	}
}

// TestGuard_Judge: what is remembered of a disk before this one keeps out who has not left
// the group since, and tells it what to do.
func TestGuard_Judge(t *testing.T) {
	old := Hello{Node: "a", Marks: map[string]Mark{"x": {Life: Life{"old", 5, "run"}}}}
	for name, tc := range map[string]struct {
		joins   bool
		last    logPosition
		answers []Hello
		want    string // of the error, "" for none
	}{
		"a lost disk":  {last: logPosition{1, 1}, answers: []Hello{old}, want: "It must not vote. If the wrong volume is mounted"},
		"not yet left": {joins: true, answers: []Hello{old}, want: "It waits until that one has left the group"},
		"left since":   {joins: true, answers: []Hello{old, {Node: "a"}}},
		"a new member, by a snapshot from before it": {joins: true, last: logPosition{3, 90}, answers: []Hello{old, {Node: "b", Marks: map[string]Mark{"x": {Since: 110}}}}},
	} {
		g := told(tc.joins)
		if tc.last.index > 1 {
			g.Configured(80, servers("a", "b"))
		}
		for _, a := range tc.answers {
			g.takeAll([]string{a.Node}, []*Hello{&a})
		}
		err := g.judge(3, tc.last)
		if tc.want == "" && err != nil || tc.want != "" && (!errors.Is(err, ErrLostDisk) || !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%s: %v, want %q", name, err, tc.want)
		}
	}
}
