//go:build unix

package target

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/storage/objectstore"
)

func TestDetached(t *testing.T) {
	store, err := OpenDetached(objectstore.Target{URL: t.TempDir()})
	must(t, err)
	checkStore(t, store)
}

// Opening a named pipe blocks in the kernel, as a file on a hung mount does.
func TestDetached_AbandonsABlockedSystemCall(t *testing.T) {
	t.Parallel()
	pipe := filepath.Join(t.TempDir(), "name")
	must(t, syscall.Mkfifo(pipe, 0o600))
	store, err := OpenDetached(objectstore.Target{URL: filepath.Dir(pipe)})
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if _, err := store.Get(ctx, "name"); !errors.Is(err, stall.ErrHangs) {
		t.Fatalf("got %v", err)
	}
	must(t, os.WriteFile(pipe, nil, 0o600))
}

func TestDetached_StartsWithoutItsCAFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca, mounted := filepath.Join(t.TempDir(), "ca"), make(chan struct{})
		defer stall.Intercept(ca, func() { <-mounted })()
		cfg := objectstore.Target{URL: "s3://bucket", Endpoint: "https://127.0.0.1:1", CAFile: ca}
		store, err := OpenDetached(cfg)
		must(t, err)
		close(mounted)
		if _, err := store.Stat(t.Context(), "name"); err == nil || !strings.Contains(err.Error(), "read ca_file") {
			t.Errorf("the first use: %v", err)
		}
		if _, err := OpenDetached(cfg); err == nil {
			t.Error("a missing ca_file is accepted")
		}
	})
}

func TestDetached_AbandonedPutReplacesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, mounted := objectstore.Dir{Root: t.TempDir()}, make(chan struct{})
		hanging := dir
		hanging.Sync = func(*os.File) error { <-mounted; return nil }
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := hanging.Detached().Put(ctx, "head", strings.NewReader("old")); !errors.Is(err, stall.ErrHangs) {
			t.Errorf("got %v", err)
		}
		must(t, dir.Put(t.Context(), "head", strings.NewReader("new")))
		close(mounted)
		synctest.Wait()
		wantContent(t, dir, "head", []byte("new"))
	})
}
