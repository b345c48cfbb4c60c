package target

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/testkit/s3test"
	"github.com/edgereel/edgereel/internal/util/objectstore"
	"github.com/edgereel/edgereel/node/config"
)

func checkVersions(t *testing.T, cfg config.Target) {
	t.Helper()
	cfg.URL += "-versions"
	ctx, live := t.Context(), open(t, cfg).(*s3)
	put := func(content string, names ...string) {
		for _, name := range names {
			must(t, live.Put(ctx, name, strings.NewReader(content)))
		}
	}
	put("wanted", "a/unversioned")
	s3test.EnableVersioning(t, cfg)
	put("early", "a/replaced", "a/expired")
	s3test.NextSecond()
	put("wanted", "a/replaced", "a/kept", "b/deleted", "_lineage/deleted")
	must(t, live.Delete(ctx, "a/expired"))
	view, _ := AsOf(live, s3test.NextSecond()-1)
	put("late", "a/replaced", "a/replaced", "a/replaced", "a/expired", "a/new", "_lineage/deleted")
	must(t, errors.Join(live.Delete(ctx, "b/deleted"), live.Delete(ctx, "_lineage/deleted"), view.Put(ctx, "_lineage/new", strings.NewReader("wanted"))))
	wantContent(t, live, "_lineage/new", []byte("wanted"))

	want := []string{"_lineage/deleted", "_lineage/new", "a/kept", "a/replaced", "a/unversioned", "b/deleted"}
	for _, live.pageSize = range []int{0, 2} {
		clear(view.(*earlier).known)
		for _, name := range want {
			wantContent(t, view, name, []byte("wanted"))
		}
		for _, name := range []string{"a/expired", "a/new", "a/kep"} {
			if _, err := view.Get(ctx, name); !errors.Is(err, objectstore.ErrNotFound) {
				t.Errorf("%s: %v", name, err)
			}
		}
		if all, some := namesIn(t, view, "", ""), namesIn(t, view, "a/", "a/kept"); !slices.Equal(all, want) || !slices.Equal(some, want[3:5]) {
			t.Errorf("pages of %d: listed %q and %q", live.pageSize, all, some)
		}
		if dirs, err := view.Dirs(ctx, ""); err != nil || !slices.Equal(dirs, []string{"_lineage", "a", "b"}) {
			t.Errorf("pages of %d: directories %q, %v", live.pageSize, dirs, err)
		}
	}
}
