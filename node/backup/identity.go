package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
)

// NewIdentity writes a private key to a new file and returns its public key.
func NewIdentity(path string) (recipient string, err error) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return "", fmt.Errorf("%w: choose another name, because backups may depend on that key", err)
	}
	if err != nil {
		return "", err
	}
	_, err = fmt.Fprintf(f, "# public key: %s\n%s\n", identity.Recipient(), identity)
	if err := errors.Join(err, f.Sync(), f.Close(), durable.SyncDir(filepath.Dir(path))); err != nil {
		return "", errors.Join(err, os.Remove(path))
	}
	return identity.Recipient().String(), nil
}

// ReadIdentities reads a file of age private keys. It ignores white space around each line.
func ReadIdentities(path string) ([]age.Identity, error) {
	text, err := textfile.ReadUnchecked(path)
	if err != nil {
		return nil, fmt.Errorf("read the backup key: %w", err)
	}
	var lines []string
	for line := range strings.Lines(string(text)) {
		lines = append(lines, strings.TrimSpace(line))
	}
	identities, err := age.ParseIdentities(strings.NewReader(strings.Join(lines, "\n")))
	if err != nil { // the parser's message could quote a secret
		return nil, fmt.Errorf("%s is not an age private key: use a file with an intact line that begins with AGE-SECRET-KEY-", path)
	}
	return identities, nil
}
