package catalog

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

func TestCompileCache_DiscardsARM64CodeOfEarlierReleases(t *testing.T) {
	const arm64, amd64 = "wazero-v1.12.0-arm64-linux/code", "wazero-v1.12.0-amd64-linux/code"
	dir := t.TempDir()
	write := func(name, content string) {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	open := func(keepsARM64 bool) CompileCache {
		t.Helper()
		cache := OpenCompileCache(dir, slog.New(slog.DiscardHandler))
		for name, want := range map[string]bool{arm64: keepsARM64, amd64: true} {
			if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
				t.Errorf("%s: %v, want it kept: %t", name, err, want)
			}
		}
		return cache
	}
	write(arm64, "code")
	write(amd64, "code")
	write("SHA256SUMS", fmt.Sprintf("%x  %s\n%[1]x  %[3]s\n", sha256.Sum256([]byte("code")), amd64, arm64))
	cache := open(false)
	write(arm64, "new code")
	if err := cache.WriteChecksums(); err != nil {
		t.Fatal(err)
	}
	open(true)
}
