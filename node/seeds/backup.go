package seeds

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
)

// BackupSigningKey derives the key that signs backups from the wrapping key. Call it on
// the directory as loaded from its file, which all voters share and no rotation changes.
// An edge has a different wrapping key; see ForLookup.
func (d *Directory) BackupSigningKey() ed25519.PrivateKey {
	seed := d.derive("backup signing key")
	return ed25519.NewKeyFromSeed(seed[:])
}

// ArchiveKey derives the key that encrypts the journal archive. Like BackupSigningKey, it
// must be called on the directory as loaded from a voter's file.
func (d *Directory) ArchiveKey() [32]byte { return d.derive("archive key") }

func (d *Directory) derive(purpose string) [32]byte {
	mac := hmac.New(sha256.New, d.wrapping)
	mac.Write(fields("edgereel " + purpose))
	return [32]byte(mac.Sum(nil))
}
