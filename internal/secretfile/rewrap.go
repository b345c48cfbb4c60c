package secretfile

import (
	"context"
	"fmt"
	"os"
)

// Rewrap encrypts files with a new data key, wrapped by exactly the given providers.
// With no providers it stores the files in plaintext. It creates an age provider's
// identity file if that is missing.
//
// No file is replaced until all have been read and every provider has unwrapped the
// new key. If Rewrap fails after that point, paths[:done] have been replaced, and all
// files remain readable.
func Rewrap(ctx context.Context, paths []string, providers ...Provider) (done int, _ error) {
	for _, path := range paths {
		if err := replaceable(path); err != nil {
			return 0, err
		}
		if _, err := Read(path); err != nil {
			return 0, err
		}
		if needed(path, providers) {
			return 0, fmt.Errorf("%s is needed for unwrapping, and cannot be wrapped itself: leave it out", path)
		}
	}
	w, err := newWrapping(ctx, providers)
	if err != nil {
		return 0, err
	}
	for i, path := range paths {
		if err := w.replace(path); err != nil {
			return i, err
		}
	}
	return len(paths), nil
}

// replace rewrites one file. It reads the file again under the lock, because a node
// may have changed it during the provider calls.
func (w wrapping) replace(path string) error {
	defer lockFolder(path)()
	data, err := Read(path)
	if err != nil {
		return err
	}
	return w.write(path, data)
}

func replaceable(path string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return fmt.Errorf("%w: restore the file, or correct its path", err)
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is a link or a directory, and its target would not be rewrapped: name the file itself", path)
	}
	if owner, known := OwnerOf(info); known && owner != os.Geteuid() {
		return fmt.Errorf("%s belongs to user %d, who could not read it afterwards: give it to the node's user, and run this as that user", path, owner)
	}
	// Reject a group-readable file. Its replacement would have mode 0600, so members
	// of the group would lose access.
	if _, known := OwnerOf(info); known && info.Mode().Perm()&0o040 != 0 {
		return fmt.Errorf("the group of %s could not read it afterwards: give it to the node's user with chmod 600, and run this as that user", path)
	}
	return nil
}

// needed reports whether path is a file that one of the providers needs in order to
// unwrap.
func needed(path string, providers []Provider) (is bool) {
	info, err := os.Stat(path)
	for _, p := range providers {
		p.slot("", func(file string) string {
			other, otherErr := os.Stat(file)
			is = is || err == nil && otherErr == nil && os.SameFile(info, other)
			return file
		})
	}
	return is
}
