package main

import (
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/backup/archive"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
)

func init() {
	useArchive = func(dir string, cfg *storage.JournalConfig) {
		node := config.Config{Node: "a", Roles: []config.Role{config.RoleVoter}}
		node.Keys.Directory, node.Storage.Archive.Target.URL = filepath.Join(dir, "directory.json"), filepath.Join(dir, "archive")
		all, err := archive.Open(&node, time.Now)
		check(err)
		cfg.ArchiveStore = all.Shard(2)
	}
}
