// Package secretfile reads and writes files that hold a private key of a node, and refuses
// those that other people can read.
//
// The rule is PostgreSQL's. A file of the node's own user is for that user alone, as ssh
// has it: its group is often everybody. A file that belongs to somebody else, mostly root,
// was made readable for the node's group on purpose: Kubernetes mounts secrets like this
// for a pod with an fsGroup, and packages install keys like this.
//
// A file is plain, or wrapped: encrypted with a data key that each of its providers can
// unwrap alone. It names them itself, so no reader needs settings (docs/wrapped-keys.md).
package secretfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// Read gives the content of the file, unwrapped if it is wrapped. The error is
// fs.ErrNotExist only if this very file is missing, never for a file of a provider.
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

// readPrivate gives the bytes as they lie on the disk.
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
	owner, known := ownerOf(info)
	if known {
		err = check(path, info.Mode().Perm(), owner, os.Geteuid())
	}
	if err != nil {
		return nil, err
	}
	return io.ReadAll(f) //nolint:wrapcheck // as above
}

// check refuses what more people can do than the file is for.
func check(path string, mode fs.FileMode, owner, user int) error {
	allowed, cure := fs.FileMode(0o740), "640"
	if owner == user {
		allowed, cure = 0o700, "600"
	}
	// In a pod that runs as root, a secret that was mounted for its group belongs to root.
	mounted := owner == 0 && mode == 0o440
	if mounted || mode&^allowed == 0 {
		return nil
	}
	return fmt.Errorf("others can read the private key %s (mode %04o): run chmod %s %s; for a secret that Kubernetes mounts set defaultMode: 0440",
		path, mode, cure, path)
}
