package studio

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// watchEvery is the interval at which files are polled.
const watchEvery = 300 * time.Millisecond

// watch rebuilds and replays after every file change until ctx is done. It prints
// build and play errors, and keeps watching.
func (x *tryRun) watch(ctx context.Context) error {
	log, last, again := &drawLog{}, [32]byte{}, false
	for {
		before, err := x.stamp()
		if err != nil {
			return err
		}
		buildErr := x.build(ctx)
		// From here on only the user changes files, so no later edit may be in the stamp.
		after, err := x.stamp()
		if err != nil {
			return err
		}
		if err := x.renew(ctx, buildErr, log, &last); err != nil || ctx.Err() != nil {
			return err
		}
		// If files changed during the build, the user may have edited them, so build
		// again. Repeat only once, or a build that writes watched files would loop
		// forever.
		if again = after != before && !again; again {
			continue
		}
		x.p.say("waiting for a change in %s", x.Watch)
		if err := x.change(ctx, after); err != nil || ctx.Err() != nil {
			return err
		}
	}
}

// renew takes the result of a build, and plays the module if its digest changed.
// Errors that a source edit could fix are printed, so that watching continues. Other
// errors are returned. Cancellation is not an error.
func (x *tryRun) renew(ctx context.Context, err error, log *drawLog, last *[32]byte) error {
	if err == nil {
		var file *gameFile
		if file, err = openGameFile(ctx, x.Module); err == nil {
			file.close()
			if file.digest != *last {
				*last = file.digest
				err = x.once(ctx, log)
			}
		}
	}
	switch {
	case ctx.Err() != nil:
		return nil //nolint:nilerr // cancellation is the normal exit
	case errors.Is(err, ErrFlag), errors.Is(err, ErrUsage), errors.Is(err, ErrNoCompiler):
		return err
	case err != nil && !errors.Is(err, ErrNo):
		x.p.say("%v", err)
	}
	return nil
}

// findProject determines which directory to build, if any. If the module argument is a
// directory, the module is the game.wasm in it.
func (x *tryRun) findProject() {
	dir := x.Watch
	if info, err := os.Stat(x.Module); err == nil && info.IsDir() {
		dir, x.Module = x.Module, filepath.Join(x.Module, "game.wasm")
		x.project = dir // the build fails later if dir is not a project
	}
	if _, err := detect(dir); dir != "" && err == nil {
		x.project = dir
	}
}

// build runs the --build command or compiles the project, if there is one. The output
// goes to the progress writer.
func (x *tryRun) build(ctx context.Context) error {
	switch {
	case x.Build != "":
		command := exec.CommandContext(ctx, "sh", "-c", x.Build)
		command.Stdout, command.Stderr = x.p.Out, x.p.Out
		if err := command.Run(); err != nil {
			return fmt.Errorf("run build command %q: %w", x.Build, err)
		}
	case x.project != "":
		_, err := Compile(ctx, x.project, x.Module, x.p.Out)
		return err
	}
	return nil
}

// change waits until the watched files no longer match the given stamp.
func (x *tryRun) change(ctx context.Context, before stamp) error {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		now, err := x.stamp()
		if err != nil {
			return err
		}
		if now != before {
			return nil
		}
	}
}

// stamp summarizes the watched files by their latest modification time, count and
// total size. The last two detect edits that preserve timestamps.
type stamp struct {
	newest time.Time
	files  int
	bytes  int64
}

// stamp scans the watched files. It skips hidden files and directories, dependencies
// and build output. If `studio try` builds the module itself, the module file is
// skipped too. Otherwise every build would trigger another.
func (x *tryRun) stamp() (s stamp, err error) {
	module, err := filepath.Abs(x.Module)
	if err != nil {
		return s, fmt.Errorf("watch: %w", err)
	}
	root, err := filepath.Abs(x.Watch)
	if err != nil {
		return s, fmt.Errorf("watch: %w", err)
	}
	err = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil // removed during the scan
		case err != nil:
			return err
		case e.IsDir() && path != root && skipped(e.Name()):
			return filepath.SkipDir
		case e.IsDir() || e.Name()[0] == '.' || (x.Build != "" || x.project != "") && path == module:
			return nil
		}
		info, err := e.Info()
		if err != nil {
			return nil //nolint:nilerr // removed during the scan
		}
		s.files++
		s.bytes += info.Size()
		if info.ModTime().After(s.newest) {
			s.newest = info.ModTime()
		}
		return nil
	})
	if err != nil {
		return s, fmt.Errorf("watch: %w", err)
	}
	return s, nil
}

func skipped(name string) bool {
	switch name {
	case "node_modules", "target", "build", "dist":
		return true
	}
	return name[0] == '.'
}
