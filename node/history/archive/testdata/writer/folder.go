package main

import (
	"path/filepath"

	"github.com/edgereel/edgereel/storage"
)

func init() {
	useArchive = func(dir string, cfg *storage.JournalConfig) { cfg.Archive = filepath.Join(dir, "archive", "00000002") }
}
