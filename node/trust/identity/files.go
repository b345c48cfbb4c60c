package identity

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// checkEvery is how often the files are checked for changes.
	checkEvery = 10 * time.Second
	// loadTimeout leaves time for a key provider.
	loadTimeout = 10 * time.Second
)

// File is a setting's file, or the files that only work together.
type File struct {
	Setting string
	Paths   []string
	// Load uses the files as a start would.
	Load       func() error
	StopsStart bool
}

// fingerprint covers the contents and permissions, because the time of a change is unreliable for a
// mounted or linked file. It fails only if a file hangs, and leaves other errors to Load.
func (f File) fingerprint(ctx context.Context) (all string, _ error) {
	for _, path := range f.Paths {
		one, err := stall.OnFile(ctx, path, func() (string, error) {
			info, err := os.Stat(path)
			if err != nil {
				return err.Error(), nil //nolint:nilerr // the error is the file's state
			}
			content, err := bounded.ReadFile(path, bounded.TextBytes)
			return fmt.Sprintln(info.Mode(), sha256.Sum256(content), err), nil
		})
		if err != nil {
			return "", err
		}
		all += one
	}
	return all, nil
}

// loadUnless loads the files unless their fingerprint is known, and returns it.
func (f File) loadUnless(ctx context.Context, known string) (string, error) {
	current, err := f.fingerprint(ctx)
	if err != nil || current == known {
		return current, err
	}
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	return current, stall.Do(ctx, f.Paths[0], f.Load)
}

// forEach runs concurrently, so that one hanging file does not delay the others.
func forEach(files []File, do func(i int, f File) error) []error {
	errs := make([]error, len(files))
	var all sync.WaitGroup
	for i, f := range files {
		all.Go(func() { errs[i] = do(i, f) })
	}
	all.Wait()
	return errs
}

// FileWatcher loads a node's files whenever they change. The node keeps what it has in memory, so a
// bad file would otherwise go unnoticed until the next start.
type FileWatcher struct {
	// Report receives the cause "hangs", "invalid" or "".
	Report func(setting, cause string, stopsStart bool)
	Log    *slog.Logger

	// loaded has the fingerprint of each setting that is fine, and failures the error of each other one.
	loaded, failures map[string]string
}

// Begin notes the state of the files that the start is about to load. It fails if one hangs.
func (w *FileWatcher) Begin(ctx context.Context, files []File) error {
	w.loaded, w.failures = map[string]string{}, map[string]string{}
	found := make([]string, len(files))
	errs := forEach(files, func(i int, f File) (err error) {
		if found[i], err = f.fingerprint(ctx); err != nil {
			return fmt.Errorf("read %s (check the mount that holds it): %w", f.Setting, err)
		}
		return nil
	})
	for i, f := range files {
		w.loaded[f.Setting] = found[i]
	}
	return errors.Join(errs...)
}

// Run must follow Begin, and returns when ctx is done. A certificate and its key are not replaced
// atomically, so it loads a bad file again at each check.
func (w *FileWatcher) Run(ctx context.Context, list func() []File) {
	for wait.For(ctx, checkEvery) {
		files := list()
		found := make([]string, len(files))
		errs := forEach(files, func(i int, f File) (err error) {
			found[i], err = f.loadUnless(ctx, w.loaded[f.Setting])
			return err
		})
		if ctx.Err() != nil {
			return
		}
		before := w.failures
		w.loaded, w.failures = map[string]string{}, map[string]string{}
		for i, f := range files {
			if errs[i] == nil {
				w.loaded[f.Setting] = found[i]
			} else if w.failures[f.Setting] = errs[i].Error(); before[f.Setting] != errs[i].Error() {
				w.reportFailure(f, errs[i])
			}
		}
		for setting := range before {
			if w.failures[setting] == "" {
				w.Report(setting, "", false)
				w.Log.InfoContext(ctx, "a file is no longer unusable", "setting", setting)
			}
		}
	}
}

func (w *FileWatcher) reportFailure(f File, err error) {
	cause := "invalid"
	if errors.Is(err, stall.ErrHangs) {
		cause = "hangs"
	}
	w.Report(f.Setting, cause, f.StopsStart)
	w.Log.Warn("a file is unusable; correct it before the node restarts", "setting", f.Setting, "error", err)
}
