package target

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/edgereel/edgereel/storage/objectstore"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, cfg objectstore.Target) objectstore.Store {
	t.Helper()
	store, err := Open(cfg)
	must(t, err)
	t.Cleanup(func() { must(t, store.Close()) })
	return store
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(b)
	return b
}

func wantContent(t *testing.T, store objectstore.Store, name string, want []byte) {
	t.Helper()
	body, err := store.Get(t.Context(), name)
	must(t, err)
	got, err := io.ReadAll(body)
	must(t, errors.Join(err, body.Close()))
	if !bytes.Equal(got, want) {
		t.Fatalf("%s has %d bytes that differ from the %d that were written", name, len(got), len(want))
	}
}

func list(ctx context.Context, store objectstore.Store, prefix, after string) (names []string, err error) {
	for object, err := range store.List(ctx, prefix, after) {
		if err != nil {
			return names, err
		}
		names = append(names, object.Name)
	}
	return names, nil
}

// checkStore checks what every kind of store must do.
func checkStore(t *testing.T, store objectstore.Store) {
	t.Helper()
	t.Run("listing", func(t *testing.T) { checkListing(t, store) })
	t.Run("sizes", func(t *testing.T) {
		for _, size := range []int{0, 1, partBytes, 2*partBytes + 1} {
			content := randomBytes(size)
			must(t, store.Put(t.Context(), "sized", bytes.NewReader(content)))
			wantContent(t, store, "sized", content)
			if object, err := store.Stat(t.Context(), "sized"); err != nil || object.Size != int64(size) {
				t.Errorf("Stat of %d bytes: %+v, %v", size, object, err)
			}
		}
	})
	t.Run("ranges", func(t *testing.T) {
		ranged, _ := store.(objectstore.Ranged)
		must(t, store.Put(t.Context(), "ranged", strings.NewReader("0123456789")))
		for offset, want := range map[int64]string{0: "0123", 3: "3456", 8: "89", 10: "", 20: ""} {
			if got, err := ranged.ReadRange(t.Context(), "ranged", offset, 4); err != nil || string(got) != want {
				t.Errorf("4 bytes from %d: %q, %v", offset, got, err)
			}
		}
		if _, err := ranged.ReadRange(t.Context(), "absent", 0, 4); !errors.Is(err, objectstore.ErrNotFound) {
			t.Errorf("an absent object: %v", err)
		}
	})
	t.Run("a failed upload keeps the old content", func(t *testing.T) {
		must(t, store.Put(t.Context(), "kept", strings.NewReader("old")))
		for _, size := range []int{10, partBytes + 10} {
			broken := io.MultiReader(bytes.NewReader(randomBytes(size)), iotest.ErrReader(io.ErrUnexpectedEOF))
			if err := store.Put(t.Context(), "kept", broken); !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("Put of a source that fails after %d bytes: %v", size, err)
			}
			wantContent(t, store, "kept", []byte("old"))
		}
	})
	t.Run("deletion", func(t *testing.T) {
		must(t, store.Put(t.Context(), "gone/x", strings.NewReader("x")))
		must(t, store.Delete(t.Context(), "gone/x"))
		must(t, store.Delete(t.Context(), "gone/x"))
		_, getErr := store.Get(t.Context(), "gone/x")
		_, statErr := store.Stat(t.Context(), "gone/x")
		if !errors.Is(getErr, objectstore.ErrNotFound) || !errors.Is(statErr, objectstore.ErrNotFound) {
			t.Errorf("Get: %v; Stat: %v", getErr, statErr)
		}
	})
	t.Run("names stay inside the store", func(t *testing.T) {
		for _, name := range []string{"", "../x", "/x", "a/../x", `a\x`, ".incoming-1"} {
			if store.Put(t.Context(), name, strings.NewReader("x")) == nil {
				t.Errorf("Put accepted %q", name)
			}
		}
	})
}

func checkListing(t *testing.T, store objectstore.Store) {
	t.Helper()
	all := []string{"a/1/x", "a/1/y", "a/1/z", "a/2/u/1", "a/2/u/2", "a/2/v/1", "a/3", "ab/1", "b/c d+%", "c"}
	for _, name := range slices.Backward(all) {
		must(t, store.Put(t.Context(), name, strings.NewReader(name)))
	}
	for _, prefix := range []string{"", "a", "a/2/", "a/2/u/1", "none/"} {
		for _, after := range []string{"", "a/1/", "a/1/y", "a/2/u", "a/15/x", "z"} {
			want := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name <= after || !strings.HasPrefix(name, prefix) })
			if got, err := list(t.Context(), store, prefix, after); err != nil || !slices.Equal(got, want) {
				t.Errorf("List(%q, %q) = %q, %v; want %q", prefix, after, got, err, want)
			}
		}
	}
	for prefix, want := range map[string][]string{"": {"a", "ab", "b"}, "a/": {"1", "2"}, "none/": nil} {
		if got, err := store.Dirs(t.Context(), prefix); err != nil || !slices.Equal(got, want) {
			t.Errorf("Dirs(%q) = %q, %v; want %q", prefix, got, err, want)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var last error
	for _, last = range store.List(ctx, "", "") {
		cancel()
	}
	if !errors.Is(last, context.Canceled) {
		t.Errorf("a cancelled listing ended with %v", last)
	}
}

// checkUnavailable checks that a store fails with advice, and does not appear to be empty.
func checkUnavailable(t *testing.T, store objectstore.Store, advice string) {
	t.Helper()
	_, getErr := store.Get(t.Context(), "a/x")
	_, statErr := store.Stat(t.Context(), "a/x")
	_, listErr := list(t.Context(), store, "a/", "")
	for call, err := range map[string]error{"Get": getErr, "Stat": statErr, "List": listErr, "Put": store.Put(t.Context(), "a/x", strings.NewReader("x"))} {
		if err == nil || errors.Is(err, objectstore.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
			t.Fatalf("%s: %v", call, err)
		}
	}
	if !strings.Contains(getErr.Error(), advice) {
		t.Errorf("%q does not contain %q", getErr, advice)
	}
}

func TestDirectory(t *testing.T) {
	checkStore(t, open(t, objectstore.Target{URL: t.TempDir()}))
	checkUnavailable(t, open(t, objectstore.Target{URL: filepath.Join(t.TempDir(), "unmounted")}), "create or mount it")
}

func TestDirectory_RemovesOnlyAbandonedUploads(t *testing.T) {
	dir := t.TempDir()
	for name, age := range map[string]time.Duration{".incoming-crashed": 2 * time.Hour, ".incoming-running": time.Minute, "old": 2 * time.Hour} {
		must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		must(t, os.Chtimes(filepath.Join(dir, name), time.Time{}, time.Now().Add(-age)))
	}
	must(t, open(t, objectstore.Target{URL: dir}).Put(t.Context(), "new", strings.NewReader("x")))
	t.Chdir(dir)
	if names, _ := filepath.Glob("*"); !slices.Equal(names, []string{".incoming-running", "new", "old"}) {
		t.Errorf("the directory has %q", names)
	}
}

func TestOpen_RejectsMistakes(t *testing.T) {
	for _, cfg := range []objectstore.Target{
		{},
		{URL: "https://127.0.0.1/bucket"},
		{URL: "bucket", Endpoint: "https://127.0.0.1"},
		{URL: "s3://key:secret@bucket"},
		{URL: "s3://bucket--usw2-az1--x-s3", Endpoint: "https://127.0.0.1"},
		{URL: "s3://bucket", Endpoint: "https://127.0.0.1/bucket"},
		{URL: "s3://bucket", Endpoint: "https://key:secret@127.0.0.1"},
	} {
		if _, err := Open(cfg); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("Open(%+v): %v", cfg, err)
		}
	}
}
