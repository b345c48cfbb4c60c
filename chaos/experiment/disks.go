package experiment

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
)

// injectLoseDisk restarts the nodes with empty data directories.
func injectLoseDisk(in *spawned, ctx context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	return in.replaceDisks(ctx, nodes, func(string, string) error { return nil })
}

// replaceDisks kills the nodes, moves their data directories aside and restarts them.
// Before the restart, it runs the callback to create each node's replacement
// directory. The restarted nodes must refuse to serve. Healing restores the original
// directories.
func (in *spawned) replaceDisks(ctx context.Context, nodes []string, put func(node, dir string) error) (effect, error) {
	if err := in.killAll(ctx, nodes); err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	away := map[string]string{}
	heal := func(ctx context.Context) error {
		errs := []error{in.killAll(ctx, nodes)}
		for dir, kept := range away {
			errs = append(errs, os.RemoveAll(dir), os.Rename(kept, dir))
		}
		return errors.Join(append(errs, in.startAll(nodes)(ctx), in.awaitOwnDisks(ctx, nodes))...)
	}
	watch := func(ctx context.Context) string {
		for _, name := range nodes {
			if in.cluster.Ready(ctx, name) {
				return name + " serves without the disk it had"
			}
		}
		return ""
	}
	made := effect{heal: heal, watch: watch}
	for _, name := range nodes {
		dir, err := in.cluster.Dir(name)
		if err != nil {
			return made, err
		}
		if err := os.Rename(dir, dir+".away"); err != nil {
			return made, fmt.Errorf("move the data directory of %s aside: %w", name, err)
		}
		away[dir] = dir + ".away"
		if err := put(name, dir); err != nil {
			return made, fmt.Errorf("replace the data directory of %s: %w", name, err)
		}
	}
	return made, in.startAll(nodes)(ctx)
}

// awaitOwnDisks waits until the nodes serve with their original disks.
func (in *spawned) awaitOwnDisks(ctx context.Context, nodes []string) error {
	for _, name := range nodes {
		for !in.cluster.Ready(ctx, name) {
			if !wait.For(ctx, pollInterval) {
				return fmt.Errorf("%s does not serve with its own disk; the end of its log:\n%s", name, in.cluster.LastLines(name, 2))
			}
		}
	}
	return nil
}

// injectFlipByte corrupts one byte in the middle of a data file. It picks the largest
// of the files whose path contains the fault's "file" parameter. The node may refuse
// to start, or may never read the byte. If it serves corrupt data instead, the final
// ledger check fails. Healing restores the byte unless it has been overwritten.
func injectFlipByte(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	if err := in.killAll(ctx, nodes); err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	var undo []func() error
	made := effect{heal: func(ctx context.Context) error {
		errs := []error{in.killAll(ctx, nodes)}
		for _, fn := range undo {
			errs = append(errs, fn())
		}
		return errors.Join(append(errs, in.startAll(nodes)(ctx))...)
	}}
	for _, name := range nodes {
		dir, err := in.cluster.Dir(name)
		if err != nil {
			return made, err
		}
		path, err := largest(dir, i.With["file"])
		if err != nil {
			return made, fmt.Errorf("find a file of %s: %w", name, err)
		}
		back, err := flip(path)
		if err != nil {
			return made, fmt.Errorf("change a byte of %s: %w", filepath.Base(path), err)
		}
		undo = append(undo, back)
	}
	return made, in.startAll(nodes)(ctx)
}

// largest returns the largest file under dir whose relative path contains the given
// substring. The special value "any" matches every file.
func largest(dir, part string) (path string, err error) {
	var most int64
	err = filepath.WalkDir(dir, func(at string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() || part != "any" && !strings.Contains(strings.TrimPrefix(at, dir), part) {
			return err
		}
		info, err := d.Info()
		if err == nil && info.Size() > most {
			path, most = at, info.Size()
		}
		return err
	})
	if err == nil && path == "" {
		err = fmt.Errorf("no file matches %q", part)
	}
	return path, err
}

// flip changes the middle byte of a file's data and returns a function that restores
// it. Files are preallocated, so trailing zeros do not count as data.
func flip(path string) (back func() error, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	at := len(bytes.TrimRight(text, "\x00")) / 2
	was, now := text[at], text[at]^0x10
	return func() error {
		text, err := os.ReadFile(path)
		if err != nil || at >= len(text) || text[at] != now {
			return nil //nolint:nilerr // the node has removed or written over it
		}
		return writeByte(path, at, was)
	}, writeByte(path, at, now)
}

func writeByte(path string, at int, b byte) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteAt([]byte{b}, int64(at))
	return errors.Join(err, file.Close())
}

// keepDisks copies the data directories of running nodes. Each process is suspended
// during its copy, so the result resembles a VM snapshot.
func (in *spawned) keepDisks(nodes []string) error {
	for _, name := range nodes {
		dir, err := in.cluster.Dir(name)
		if err != nil {
			return err
		}
		p, err := in.cluster.Node(name)
		if err != nil {
			return err
		}
		kept := in.keptDisk(name)
		if err := os.RemoveAll(kept); err != nil {
			return fmt.Errorf("remove the previous disk copy of %s: %w", name, err)
		}
		p.Pause()
		err = os.CopyFS(kept, os.DirFS(dir))
		p.Resume()
		if err != nil {
			return fmt.Errorf("copy the disk of %s: %w", name, err)
		}
	}
	return nil
}

func (in *spawned) keptDisk(node string) string { return filepath.Join(in.scratch, "earlier", node) }

// injectOldDisk restarts the nodes on the copies that keepDisks made. Such a node has
// lost writes that it acknowledged, so it must refuse to serve. Healing restores the
// original directories.
func injectOldDisk(in *spawned, ctx context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	return in.replaceDisks(ctx, nodes, func(name, dir string) error { return os.Rename(in.keptDisk(name), dir) })
}
