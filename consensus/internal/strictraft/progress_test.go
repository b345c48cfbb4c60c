package strictraft

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// TestMark_Exceeds: each promise counts by itself, whatever else the replica still has.
func TestMark_Exceeds(t *testing.T) {
	known := Life{"disk", 5, "run"}
	mark := Mark{Life: known, Term: 7, LogTerm: 3, Index: 9}
	for name, tc := range map[string]struct {
		life Life
		term uint64
		last logPosition
		want error
	}{
		"nothing lost":             {known, 7, logPosition{3, 9}, nil},
		"a later start":            {Life{"disk", 6, "next"}, 8, logPosition{4, 1}, nil},
		"another disk":             {Life{"new", 6, "next"}, 7, logPosition{3, 9}, ErrLostDisk},
		"a copy has started since": {Life{"disk", 4, "before"}, 7, logPosition{3, 9}, nil},
		"a vote less":              {Life{"disk", 6, "next"}, 6, logPosition{3, 9}, ErrLostTerm},
		"an entry less":            {Life{"disk", 6, "next"}, 7, logPosition{3, 8}, ErrLostLog},
		"a longer log of before":   {Life{"disk", 6, "next"}, 7, logPosition{2, 99}, ErrLostLog},
	} {
		if err := mark.exceeds(tc.life, tc.term, tc.last); !errors.Is(err, tc.want) {
			t.Errorf("%s: %v, want %v", name, err, tc.want)
		}
		if mark.contradicts(tc.life) != nil && mark.withLife(tc.life) != mark {
			t.Errorf("%s: it passes for the real one at its second start", name)
		}
	}
}

// TestTable_NewMembership: a node is taken out and comes back with a new disk. What is
// left of its old one, and a voter that was away, keep on telling of the old one.
func TestTable_NewMembership(t *testing.T) {
	with, without := servers("a", "b", "x"), servers("a", "b")
	old := Mark{Life: Life{Folder: "old"}, Term: 7, LogTerm: 7, Index: 90}
	away := progressTable{Marks: map[string]Mark{"x": old}}
	away.configure(1, with)
	here := progressTable{Marks: map[string]Mark{}}
	here.configure(1, with)
	here.learn(away.Marks)
	if here.Marks["x"] != old {
		t.Fatalf("%+v is learnt of %+v", here.Marks["x"], old)
	}
	here.configure(100, without)
	here.learn(away.Marks)
	here.change("x", func(m Mark) Mark { return m.withLife(old.Life) })
	here.configure(110, with)
	if m := here.Marks["x"]; m != (Mark{Since: 110}) {
		t.Errorf("of the new member the old one is remembered: %+v", m)
	}
	here.learn(away.Marks)
	here.change("x", func(m Mark) Mark { return m.withLife(Life{"new", 1, "run"}) })
	want := Mark{Since: 110, Life: Life{Folder: "new"}}
	away.learn(here.Marks)
	if here.Marks["x"] != want || away.Marks["x"] != want {
		t.Errorf("%+v here, %+v where the change was missed, want %+v", here.Marks["x"], away.Marks["x"], want)
	}
}

// TestMark_TwoDisks: of two disks under one name the one whose promises are known counts,
// whoever hears of which first.
func TestMark_TwoDisks(t *testing.T) {
	old, empty := Mark{Life: Life{Folder: "old"}, Term: 7, LogTerm: 7, Index: 90}, Mark{Life: Life{Folder: "new"}, Term: 8}
	if a, b := old.merge(empty), empty.merge(old); a != old || b != old {
		t.Errorf("remembered are %+v and %+v, want %+v", a, b, old)
	}
}

// TestGuard_ToldItsMembership: the first configuration that a new member sees is one that it
// is in already, by a snapshot. Since when, the others tell it: so it knows which of their
// marks are of somebody before it.
func TestGuard_ToldItsMembership(t *testing.T) {
	g := &Guard{node: "x", progress: progressTable{Marks: map[string]Mark{}}}
	g.Configured(120, servers("a", "b", "x"))
	g.learnLocked(Hello{Node: "a", Marks: map[string]Mark{"x": {Since: 110, Life: Life{Folder: "old"}}}})
	if m := g.progress.Marks["x"]; m != (Mark{Since: 110}) {
		t.Errorf("it remembers %+v of itself, and would tell the others so", m)
	}
}

func servers(names ...string) (s []raft.Server) {
	for _, n := range names {
		s = append(s, raft.Server{ID: raft.ServerID(n), Address: raft.ServerAddress(n)})
	}
	return s
}

// v0.5.0 also compared start counts. That rejected no directory for good, because each rejected
// start raised the count. The current rule gives the verdict at which a supervised node ended.
func TestMark_AsSafeAsStartCounts(t *testing.T) {
	mark := Mark{Life: Life{"disk", 3, "run"}, Term: 2, LogTerm: 2, Index: 2}
	for i := range uint64(2 * 4 * 4 * 4 * 4) {
		life := Life{[]string{"disk", "other"}[i>>8], 1 + i&3, "another run"}
		term, last := i>>2&3, logPosition{i >> 4 & 3, i >> 6 & 3}
		admittedBefore := false
		for boot := life.Boot; boot < life.Boot+4; boot++ {
			admittedBefore = admittedBefore || life.Folder == mark.Folder && boot > mark.Boot &&
				term >= mark.Term && (last.term > mark.LogTerm || last.term == mark.LogTerm && last.index >= mark.Index)
		}
		if err := mark.exceeds(life, term, last); (err == nil) != admittedBefore {
			t.Errorf("%+v in term %d with a log to %v: %v, but admitted by v0.5.0: %v", life, term, last, err, admittedBefore)
		}
	}
}
