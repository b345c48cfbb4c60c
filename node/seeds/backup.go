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
	mac := hmac.New(sha256.New, d.wrapping)
	mac.Write(fields("edgereel backup signing key"))
	return ed25519.NewKeyFromSeed(mac.Sum(nil))
}
