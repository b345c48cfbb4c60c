package registry_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
)

// putLanguage stores size bytes of the value n, or removes the language if size is 0.
func putLanguage(operator, tag string, n byte, size int) registry.Op {
	op := &registry.PutLanguage{Operator: operator, Tag: tag}
	if size > 0 {
		op.Packed, op.Digest = bytes.Repeat([]byte{n}, size), digest(n)
	}
	return registry.Op{Person: "ann", PutLanguage: op}
}

func TestLanguages_StoreReplaceAndRemove(t *testing.T) {
	d := newDesk()
	d.rules = 6
	d.must(t, "ann", putLanguage("acme", "pt", 1, 1))
	d.must(t, "ann", putLanguage("rival", "pt", 1, 1))
	before := d.state
	d.refused(t, "ann", putLanguage("acme", "pt", 1, 1), registry.CodeStale)
	d.must(t, "ann", putLanguage("acme", "pt", 2, 1))
	sent, err := registry.ForLearner(d.state, registry.MinRules)
	check(t, err)
	learned, err := registry.Restore(sent)
	check(t, err)
	if got, want := fmt.Sprint(learned.Languages("acme"), learned.Languages("rival")), "map[pt:[2]] map[pt:[1]]"; got != want {
		t.Errorf("an edge learns %s, want %s", got, want)
	}
	if got := fmt.Sprint(before.Languages("acme")); got != "map[pt:[1]]" {
		t.Errorf("an earlier state has changed to %s", got)
	}
	if _, err := registry.Restore(bytes.Replace(snapshot(t, d.state), []byte(`"Ag=="`), []byte(`""`), 1)); err == nil {
		t.Error("a snapshot without a file was read")
	}
	d.must(t, "ann", putLanguage("acme", "pt", 0, 0))
	d.must(t, "ann", putLanguage("rival", "pt", 0, 0))
	if text := snapshot(t, d.state); bytes.Contains(text, []byte(`"languages"`)) {
		t.Errorf("the removed files remain in %s", text)
	}
	events := slices.Collect(d.state.Events(0))
	if first, last := events[0], events[len(events)-1]; first.About != "acme pt file="+digest(1).String() || last.Action != "language removed" || last.Operator != "rival" {
		t.Errorf("the audit log has %+v", events)
	}
}

func TestLanguages_Limits(t *testing.T) {
	const most = 128 << 10
	d := newDesk()
	d.rules = 6
	d.refused(t, "ann", putLanguage("acme", "", 1, 1), registry.CodeInvalid)
	d.refused(t, "ann", registry.Op{PutLanguage: &registry.PutLanguage{Operator: "acme", Tag: "pt", Packed: []byte{1}}}, registry.CodeInvalid)
	for n := range 32 {
		d.must(t, "ann", putLanguage("many", fmt.Sprint(n), 1, 1))
	}
	d.refused(t, "ann", putLanguage("many", "pt", 1, 1), registry.CodeTooMany)
	d.must(t, "ann", putLanguage("many", "0", 2, 1))

	d.must(t, "ann", putLanguage("acme", "pt", 3, most))
	d.refused(t, "ann", putLanguage("acme", "ja", 1, 1), registry.CodeTooMany)
	d.must(t, "ann", putLanguage("rival", "pt", 4, most))
	d.refused(t, "ann", putLanguage("third", "pt", 5, most), registry.CodeTooMany)
	d.must(t, "ann", putLanguage("sister", "pt", 3, most)) // an equal file takes no further space
	d.must(t, "ann", putLanguage("rival", "pt", 0, 0))
	d.must(t, "ann", putLanguage("third", "pt", 5, most))
}
