package backup

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestEnds(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	recipient, err := NewIdentity(filepath.Join(t.TempDir(), "key"))
	must(t, err)
	want := func(what, cluster string, signer byte, ends ...End) {
		t.Helper()
		w, err := NewWriter(WriterConfig{Store: f.Store, Cluster: cluster, Recipients: []string{recipient}, SigningKey: signingKey(signer)})
		must(t, err)
		if got, err := w.Ends(ctx); err != nil || !slices.Equal(got, ends) {
			t.Errorf("%s: got %v, want %v: %v", what, got, ends, err)
		}
	}
	want("new recipients", "prod", 1, End{Index: 40})
	want("a restored cluster", "prod-2", 1)
	want("another signer", "prod", 2)
	for _, name := range []string{f.HeadName(Registry), f.HeadsName("a")} {
		must(t, f.Store.Put(ctx, name, strings.NewReader("corrupt")))
	}
	want("corrupt heads", "prod", 1, End{Index: 10})
}
