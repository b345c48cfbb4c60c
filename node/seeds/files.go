package seeds

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

// Files names the secrets that all nodes of a cluster share.
type Files struct{ Seeds, Tokens, Directory string }

// MakeMissing generates the key files that do not exist yet and leaves the others
// unchanged. The parent directories must exist.
func MakeMissing(f Files, now time.Time) error {
	for _, secret := range []struct {
		name, path string
		make       func() (interface{ Save(path string) error }, error)
	}{
		{"seed keys", f.Seeds, func() (interface{ Save(path string) error }, error) { return NewRing(nil, now) }},
		{"token keys", f.Tokens, func() (interface{ Save(path string) error }, error) { return NewTokens(nil, now) }},
		{"the directory key", f.Directory, func() (interface{ Save(path string) error }, error) { return NewDirectory(nil) }},
	} {
		if _, err := os.Stat(secret.path); !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		made, err := secret.make()
		if err == nil {
			err = made.Save(secret.path)
		}
		if err != nil {
			return fmt.Errorf("make %s: %w", secret.name, err)
		}
	}
	return nil
}
