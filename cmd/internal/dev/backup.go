package dev

import (
	"fmt"
	"os"
	"path/filepath"

	"filippo.io/age"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
)

// backupDir has a name that a user is unlikely to have chosen, because --fresh removes it.
const backupDir = "dev-backup"

func (l layout) backupDir() string { return filepath.Join(l.dir, backupDir) }
func (l layout) backupKey() string { return filepath.Join(l.dir, "keys", "backup-key.txt") }

// prepareBackup creates the target and the key unless they exist, and returns the nodes'
// settings.
func (l layout) prepareBackup() (config.Backup, error) {
	settings := config.Backup{Target: config.Target{URL: l.backupDir()}, RetentionHours: 24}
	for _, dir := range []string{l.backupDir(), filepath.Dir(l.backupKey())} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return settings, fmt.Errorf("prepare the backup: %w", err)
		}
	}
	if missing(l.backupKey()) {
		if _, err := backup.NewIdentity(l.backupKey()); err != nil {
			return settings, fmt.Errorf("create the backup key: %w", err)
		}
	}
	identities, err := backup.ReadIdentities(l.backupKey())
	for _, identity := range identities {
		if key, ok := identity.(*age.X25519Identity); ok {
			settings.Recipients = append(settings.Recipients, key.Recipient().String())
		}
	}
	return settings, err
}
