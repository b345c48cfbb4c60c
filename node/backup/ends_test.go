package backup

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/storage/objectstore"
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

// forbidding is a store that refuses to list one directory.
type forbidding struct {
	objectstore.Store

	dir string
}

func (f forbidding) Dirs(ctx context.Context, prefix string) ([]string, error) {
	if prefix == f.dir {
		return nil, fs.ErrPermission
	}
	return f.Store.Dirs(ctx, prefix)
}

func TestEnds_AnUnreadableSeriesDoesNotHideTheCurrentOne(t *testing.T) {
	old, ctx := newFixture(t), t.Context()
	recipient, err := NewIdentity(filepath.Join(t.TempDir(), "key"))
	must(t, err)
	w, err := NewWriter(WriterConfig{Store: forbidding{old.Store, old.prefix()}, Cluster: "prod", Recipients: []string{recipient}, SigningKey: signingKey(1)})
	must(t, err)
	must(t, w.PutHead(ctx, Registry, Head{Position: Position{Index: 50}}))
	if got, err := w.Ends(ctx); !errors.Is(err, fs.ErrPermission) || !slices.Equal(got, []End{{Index: 50}}) {
		t.Errorf("got %v: %v", got, err)
	}
}
