// Package clone duplicates parts of a data directory for a recovery or a restore.
package clone

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
)

// Journal recreates a journal in another directory. It calls sealed for the sealed
// segments and packs, which never change, and copies the other files.
func Journal(ctx context.Context, from, to string, sealed func(from, to string) error) error {
	entries, err := os.ReadDir(from)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	newest := "" // only the newest segment can be unsealed
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".seg" {
			newest = e.Name()
		}
	}
	return Tree(ctx, from, to, func(from, to string) error {
		name := filepath.Base(from)
		if ext := filepath.Ext(name); ext == ".pack" || ext == ".seg" && name != newest {
			return sealed(from, to)
		}
		return Copy(from, to)
	})
}

// Tree recreates a file or directory by calling clone for each file, and syncs
// the new directories. It does nothing if the source path does not exist.
func Tree(ctx context.Context, from, to string, clone func(from, to string) error) error {
	info, err := os.Stat(from)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode().IsRegular():
		return clone(from, to)
	case !info.IsDir():
		return nil
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := durable.MakeDirs(to); err != nil {
		return err
	}
	for _, e := range entries {
		if err := Tree(ctx, filepath.Join(from, e.Name()), filepath.Join(to, e.Name()), clone); err != nil {
			return err
		}
	}
	return durable.SyncDir(to)
}

// LinkOrCopy clones an immutable file. It copies the file if a hard link is not possible.
func LinkOrCopy(from, to string) error {
	if info, err := os.Lstat(from); err != nil || !info.Mode().IsRegular() || os.Link(from, to) != nil {
		return Copy(from, to)
	}
	// Sync the linked file, which may have just been unpacked from a backup and not be
	// on disk yet.
	return durable.SyncDir(to) // despite its name, SyncDir also works on regular files
}

// Copy creates a durable copy of a file.
func Copy(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.Copy(out, in); err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}
