// Package secretfile reads and writes a node's private key files, and rejects files
// that other users can read.
//
// The permission check follows PostgreSQL's. A file owned by the node's user must be
// private to that user, as with ssh, because its group often contains all users. A
// file owned by another user, usually root, may be readable by its group. Kubernetes
// mounts secrets that way for a pod with an fsGroup, and OS packages install keys that
// way.
//
// A file is either plaintext or wrapped. A wrapped file is encrypted with a data key
// that any one of its providers can unwrap. The file lists its providers, so readers
// need no configuration (docs/operate/members.md#wrapped-keys).
package secretfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/textfile"
)

// Read returns the contents of a file, unwrapping it if necessary. The error is
// fs.ErrNotExist only if path itself is missing, not if a provider's file is.
func Read(path string) ([]byte, error) {
	text, err := readPrivate(path)
	if err != nil || !isWrapped(text) {
		return text, err
	}
	e, err := decode(path, text)
	if err != nil {
		return nil, err
	}
	key, use, err := e.dataKey()
	if err != nil {
		return nil, err
	}
	secret, err := e.open(key)
	if err == nil {
		use.tell()
	}
	return secret, err
}

// ReadText is like [Read] for a file that holds text, such as PEM or JSON.
func ReadText(path string) ([]byte, error) { return readText(path, Read) }

func readText(path string, read func(string) ([]byte, error)) ([]byte, error) {
	raw, err := read(path)
	if err != nil {
		return nil, err
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// readPrivate checks a file's permissions and returns its raw contents.
func readPrivate(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err //nolint:wrapcheck // it names the file and what was done
	}
	defer f.Close() //nolint:errcheck // only read
	info, err := f.Stat()
	if err != nil {
		return nil, err //nolint:wrapcheck // as above
	}
	owner, known := OwnerOf(info)
	if known {
		err = check(path, info.Mode().Perm(), owner, os.Geteuid())
	}
	if err != nil {
		return nil, err
	}
	content, err := bounded.Read(f, bounded.TextBytes)
	if errors.Is(err, bounded.ErrTooLarge) {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return content, err
}

// check returns an error if a key file's mode is too permissive.
func check(path string, mode fs.FileMode, owner, user int) error {
	allowed, hint := fs.FileMode(0o740), "640"
	if owner == user {
		allowed, hint = 0o700, "600"
	}
	// Kubernetes mounts secrets with owner root and mode 0440. Accept such a file even
	// if this process runs as root, in which case the rule above would forbid group
	// access.
	mounted := owner == 0 && mode == 0o440
	if mounted || mode&^allowed == 0 {
		return nil
	}
	return fmt.Errorf("others can read the private key %s (mode %04o): run chmod %s %s; for a secret that Kubernetes mounts set defaultMode: 0440",
		path, mode, hint, path)
}
