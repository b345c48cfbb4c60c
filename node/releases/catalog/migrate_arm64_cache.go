package catalog

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Releases up to v0.6.0 miscompiled many modules on arm64. Later ones begin the checksum file with
// compiledMark, and write it only after removeMiscompiled has succeeded, so it runs once.
const (
	compiledMark     = "# the code for arm64 is from v0.7.0 or newer\n"
	compiledForARM64 = "wazero-*-arm64-*"
)

// removeMiscompiled removes the native code that an earlier release compiled for arm64.
func (c CompileCache) removeMiscompiled() error {
	if sums, _ := os.ReadFile(filepath.Join(c.Dir, compiledSums)); bytes.HasPrefix(sums, []byte(compiledMark)) {
		return nil
	}
	names, err := fs.Glob(os.DirFS(c.Dir), compiledForARM64)
	for _, name := range names {
		err = errors.Join(err, os.RemoveAll(filepath.Join(c.Dir, name)))
	}
	return err
}
