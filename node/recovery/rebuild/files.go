package rebuild

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/node/backup/clone"
)

// cloneJournal recreates the source's journal in another directory. It hard-links the
// sealed segments where possible.
func cloneJournal(ctx context.Context, s Source, to string) error {
	return clone.Journal(ctx, s.JournalDir, to, func(from, to string) error {
		if local := filepath.Join(s.LocalJournalDir, filepath.Base(from)); s.LocalJournalDir != "" && sameContent(local, from) {
			from = local
		}
		return clone.LinkOrCopy(from, to)
	})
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
