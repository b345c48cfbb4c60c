package rebuild

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
)

// cloneJournal recreates the source's journal in another directory. It hard-links the
// sealed segments where possible, since they never change, and copies the other files.
func cloneJournal(ctx context.Context, s Source, to string) error {
	entries, err := os.ReadDir(s.JournalDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	newest := "" // only the newest segment can be unsealed
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".seg" {
			newest = e.Name()
		}
	}
	return cloneTree(ctx, s.JournalDir, to, func(from, to string) error {
		name := filepath.Base(from)
		if filepath.Ext(name) != ".seg" || name == newest {
			return copyFile(from, to)
		}
		if local := filepath.Join(s.LocalJournalDir, name); s.LocalJournalDir != "" && sameContent(local, from) {
			from = local
		}
		return linkOrCopy(from, to)
	})
}

// cloneTree recreates a file or directory by calling clone for each file, and syncs
// the new directories. It does nothing if the source path does not exist.
func cloneTree(ctx context.Context, from, to string, clone func(from, to string) error) error {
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
		if err := cloneTree(ctx, filepath.Join(from, e.Name()), filepath.Join(to, e.Name()), clone); err != nil {
			return err
		}
	}
	return durable.SyncDir(to)
}

// linkOrCopy clones an immutable file. It copies the file if a hard link is not possible.
func linkOrCopy(from, to string) error {
	if info, err := os.Lstat(from); err != nil || !info.Mode().IsRegular() || os.Link(from, to) != nil {
		return copyFile(from, to)
	}
	// Sync the linked file, which may have just been unpacked from a backup and not be
	// on disk yet.
	return durable.SyncDir(to) // despite its name, SyncDir also works on regular files
}

func copyFile(from, to string) error {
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

func sameContent(a, b string) bool {
	digest, err := fileDigest(a)
	return err == nil && hasDigest(b, digest)
}

func hasDigest(path string, want [sha256.Size]byte) bool {
	digest, err := fileDigest(path)
	return err == nil && digest == want
}

func fileDigest(path string) (digest [sha256.Size]byte, err error) {
	f, err := os.Open(path)
	if err != nil {
		return digest, err
	}
	h := sha256.New()
	_, err = io.Copy(h, f)
	return [sha256.Size]byte(h.Sum(nil)), errors.Join(err, f.Close())
}

func exists(path string) (bool, error) {
	_, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
