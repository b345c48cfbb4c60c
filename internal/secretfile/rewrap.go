package secretfile

import (
	"context"
	"fmt"
	"os"
)

// Rewrap wraps files by these providers and no others, with a new data key; without
// providers it makes them plain. A missing age identity is made.
//
// It replaces nothing before every file was read and every provider has unwrapped the new
// key. If it fails after that, done files are replaced, and all can still be read.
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

// replace reads the file once more: a node may have written it while providers were asked.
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
		return fmt.Errorf("%w: bring the file, or correct its path", err)
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is a link or a folder, and what it leads to would stay as it is: name the file itself", path)
	}
	if owner, known := ownerOf(info); known && owner != os.Geteuid() {
		return fmt.Errorf("%s belongs to user %d, who could not read it afterwards: give it to the node's user, and run this as that user", path, owner)
	}
	// Whoever may read a key by its group would be locked out as well.
	if _, known := ownerOf(info); known && info.Mode().Perm()&0o040 != 0 {
		return fmt.Errorf("the group of %s could not read it afterwards: give it to the node's user with chmod 600, and run this as that user", path)
	}
	return nil
}

// needed tells a file of one of the providers.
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
