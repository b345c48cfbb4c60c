package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// actList is a sequence of acts.
type actList []dayAct

func (l actList) index(name string) int {
	return slices.IndexFunc(l, func(a dayAct) bool { return a.name == name })
}

func (l actList) has(name string) bool { return l.index(name) >= 0 }

func (l actList) where(keep func(dayAct) bool) actList {
	return slices.DeleteFunc(slices.Clone(l), func(a dayAct) bool { return !keep(a) })
}

func (l actList) in(phase dayPhase) actList {
	return l.where(func(a dayAct) bool { return a.phase == phase })
}

// String returns the list in the form that namedActs reads.
func (l actList) String() string {
	var names []string
	for _, a := range l {
		names = append(names, a.name)
	}
	return strings.Join(names, ",")
}

// lacks returns the needs of an act that are not in the list.
func (l actList) lacks(a dayAct) []string {
	needs := strings.Fields(a.needs)
	if a.phase != morning {
		needs = slices.Insert(needs, 0, "wallets")
	}
	return slices.DeleteFunc(needs, l.has)
}

// with appends an act, after whatever it still needs.
func (l actList) with(name string) actList {
	a := dayActs[dayActs.index(name)]
	for len(l.lacks(a)) > 0 {
		l = l.with(l.lacks(a)[0])
	}
	return append(l, a)
}

// namedActs returns the acts of a comma-separated list in that order, with their needs.
func namedActs(names string) (acts actList, err error) {
	for name := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(names, ",", " "))) {
		i := dayActs.index(name)
		switch {
		case i < 0:
			return nil, fmt.Errorf("no act is named %q; there are: %s", name, dayActs)
		case acts.has(name) && !dayActs[i].repeatable:
			return nil, fmt.Errorf("%q can run only once, and it has already run in %s; remove it or name it earlier", name, acts)
		}
		acts = acts.with(name)
	}
	if len(acts) == 0 {
		return nil, fmt.Errorf("name at least one of these acts: %s", dayActs)
	}
	last := dayActs.in(evening).where(func(a dayAct) bool { return acts.has(a.name) })
	return append(acts.where(func(a dayAct) bool { return a.phase != evening }), last...), nil
}

// shuffledActs draws an order of all but the afternoon acts and those on areas. It adds a shard on
// each side of the restore, and every interlude is followed by at least one daytime act.
func shuffledActs(seed uint64) actList {
	random := rand.New(rand.NewPCG(seed, 0))
	acts := dayActs.in(morning)
	first := len(acts)
	for left := dayActs.in(daytime); len(left) > 0; {
		if i := random.IntN(len(left)); len(acts.lacks(left[i])) == 0 {
			acts = append(acts, left[i])
			left = slices.Delete(left, i, i+1)
		}
	}
	// insert puts an interlude before one of acts[from:to].
	insert := func(name string, from, to int) {
		acts = slices.Insert(acts, from+random.IntN(to-from), dayActs[dayActs.index(name)])
	}
	insert("restore", acts.index("backup")+1, len(acts))
	insert("add-shard", first+1, acts.index("restore")+1)
	insert("add-shard", acts.index("restore")+1, len(acts))
	insert("restart", first+1, len(acts))
	insert("crash", first+1, len(acts))
	return append(acts, dayActs.in(evening)...)
}

func TestActs_Shuffled(t *testing.T) {
	precedes := map[[2]string]bool{}
	for seed := range uint64(1000) {
		acts := shuffledActs(seed)
		// namedActs would add a missing need, and refuse one that comes too late.
		if again, err := namedActs(acts.String()); err != nil || again.String() != shuffledActs(seed).String() {
			t.Fatalf("seed %d gives %s, which is repeated as %s: %v", seed, acts, again, err)
		}
		if missing := dayActs.where(func(a dayAct) bool { return a.phase != afternoon && a.phase != onAreas && !acts.has(a.name) }); len(missing) > 0 {
			t.Fatalf("seed %d leaves out %s", seed, missing)
		}
		for i, a := range acts {
			for _, b := range acts[i+1:] {
				precedes[[2]string{a.name, b.name}] = true
			}
		}
	}
	movable := slices.Concat(dayActs.in(daytime), dayActs.in(interlude))
	for _, a := range movable {
		for _, b := range movable {
			if !(actList{}).with(a.name).has(b.name) && !precedes[[2]string{a.name, b.name}] {
				t.Errorf("%s does not need %s, but never runs before it", a.name, b.name)
			}
		}
	}
}

func TestActs_Named(t *testing.T) {
	for names, want := range map[string]string{
		"protection":                 "wallets,staff,promotion,protection",
		"Add-Shard, brand add-shard": "wallets,add-shard,brand,add-shard",
		"disaster,doctor,crash":      "wallets,backup,staff,drill,crash,doctor,disaster",
		dayActs.String():             dayActs.String(),
	} {
		if got, err := namedActs(names); err != nil || got.String() != want {
			t.Errorf("%q gives %s and %v, want %s", names, got, err, want)
		}
	}
	for names, want := range map[string]string{"lunch": "there are: import,", "protection,staff": "only once", ",": "at least one"} {
		if _, err := namedActs(names); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives the error %v, want %q", names, err, want)
		}
	}
}
