package target

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/servers"
)

func checkVersions(t *testing.T, cfg objectstore.Target) {
	t.Helper()
	cfg.URL += "-versions"
	ctx, live := t.Context(), open(t, cfg).(*s3)
	put := func(content string, names ...string) {
		for _, name := range names {
			must(t, live.Put(ctx, name, strings.NewReader(content)))
		}
	}
	put("wanted", "a/unversioned")
	servers.EnableVersioning(t, cfg)
	put("early", slices.Repeat([]string{"a/replaced", "a/expired"}, 20)...)
	servers.NextSecond()
	put("wanted", "a/replaced", "a/kept", "b/deleted", "_lineage/deleted")
	must(t, live.Delete(ctx, "a/expired"))
	view, _ := AsOf(live, servers.NextSecond()-1)
	put("late", "a/replaced", "a/replaced", "a/replaced", "a/expired", "a/new", "_lineage/deleted")
	must(t, errors.Join(live.Delete(ctx, "b/deleted"), live.Delete(ctx, "_lineage/deleted"), view.Put(ctx, "_lineage/new", strings.NewReader("wanted"))))
	wantContent(t, live, "_lineage/new", []byte("wanted"))

	want := []string{"_lineage/deleted", "_lineage/new", "a/kept", "a/replaced", "a/unversioned", "b/deleted"}
	for _, live.pageSize = range []int{0, 2} {
		clear(view.(*earlier).known)
		clear(view.(*earlier).listings)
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

	proxy := servers.NewProxy(t, cfg)
	counted := open(t, proxy.Target).(*s3)
	counted.pageSize = 2
	view, _ = AsOf(counted, view.(*earlier).atMS)
	if names, counts := namesIn(t, view, "a/", ""), proxy.Take(); !slices.Equal(names, want[2:5]) || counts.Reads+counts.Lists > 15 {
		t.Errorf("the 20 pages of early versions must be skipped: listed %q with %+v", names, counts)
	}
}

// viewOf returns the view of a server that has one response to every listing, and counts them.
func viewOf(t *testing.T, entries string) (objectstore.Store, *atomic.Int64) {
	t.Helper()
	var listings atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		listings.Add(1)
		_, _ = io.WriteString(w, "<ListVersionsResult>"+entries+"</ListVersionsResult>")
	}))
	t.Cleanup(server.Close)
	view, _ := AsOf(openAt(t, server.URL), 5000)
	return view, &listings
}

func TestAsOf_ListsVersionsOnce(t *testing.T) {
	view, listings := viewOf(t, "<Version><Key>heads/eu.json</Key><LastModified>1970-01-01T00:00:01Z</LastModified></Version>")
	var readers sync.WaitGroup
	for range 16 {
		readers.Go(func() {
			if names := namesIn(t, view, "heads/", ""); !slices.Equal(names, []string{"heads/eu.json"}) {
				t.Errorf("listed %q", names)
			}
		})
	}
	if readers.Wait(); listings.Swap(0) != 1 {
		t.Error("the heads were listed more than once")
	}
	namesIn(t, view, lineagePrefix, "")
	if namesIn(t, view, lineagePrefix, ""); listings.Load() != 2 {
		t.Error("a new takeover would be overlooked")
	}
}

func TestAsOf_ExplainsAnotherListingFormat(t *testing.T) {
	view, _ := viewOf(t, "<Marker></Marker>")
	if _, err := view.Dirs(t.Context(), ""); err == nil || !strings.Contains(err.Error(), "omit --as-of") {
		t.Errorf("got %v", err)
	}
}
