package catalog

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"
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

func TestCompileCache_TrimKeepsTheNewestFiles(t *testing.T) {
	const files, keptForTwoGames = 100, 76
	dir, began := t.TempDir(), time.Now().Add(-time.Hour)
	cache := OpenCompileCache(dir, slog.New(slog.DiscardHandler))
	path := func(i int) string { return filepath.Join(dir, []string{"", "wazero"}[i%2], fmt.Sprint(files-i)) }
	for i := range files {
		at := began.Add(time.Duration(i) * time.Second)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path(i)), 0o700), os.WriteFile(path(i), nil, 0o600), os.Chtimes(path(i), at, at)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ games, kept int }{{0, files}, {6, files}, {2, keptForTwoGames}} {
		cache.Trim(c.games)
		for i := range files {
			if _, err := os.Stat(path(i)); (err == nil) != (i >= files-c.kept) {
				t.Fatalf("with %d games, file %d: %v", c.games, i, err)
			}
		}
	}
}
