package keystore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"github.com/edgereel/edgereel/internal/secretfile"
)

// checkpointKeyFile holds a signer key and its verifier key, each on a line.
const checkpointKeyFile = "checkpoint.key"

// CheckpointKey is the Ed25519 key with which one voter signs checkpoints.
type CheckpointKey struct {
	note.Signer

	// Verifier is the public key, in the format of c2sp.org/signed-note.
	Verifier string
}

// CheckpointKeyName returns the name of a voter's checkpoint keys.
func (s *Store) CheckpointKeyName(node string) string { return s.cfg.Cluster + "/" + node }

// LoadCheckpointKey reads this node's checkpoint key. It creates one if the file is missing or
// corrupt, or belongs to an earlier cluster. It must not be called concurrently.
func (s *Store) LoadCheckpointKey(random io.Reader) (*CheckpointKey, error) {
	name, path := s.CheckpointKeyName(s.cfg.Node), s.Path(checkpointKeyFile)
	text, err := secretfile.Read(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w; if the file is corrupt, delete it, and the node creates a new key", err)
	}
	if key := parseCheckpointKey(string(text)); key != nil && key.Name() == name {
		return key, nil
	}
	signer, verifier, err := note.GenerateKey(random, name)
	if err == nil {
		err = s.makeFolder()
	}
	if text = []byte(signer + "\n" + verifier + "\n"); err == nil {
		err = secretfile.Write(path, text, s.cfg.Identity.Key)
	}
	if err != nil {
		return nil, fmt.Errorf("create the checkpoint key: %w", err)
	}
	return parseCheckpointKey(string(text)), nil
}

// parseCheckpointKey returns nil if the text is corrupt. Both keys contain a hash of the public key.
func parseCheckpointKey(text string) *CheckpointKey {
	private, public, _ := strings.Cut(strings.TrimSpace(text), "\n")
	signer, errSigner := note.NewSigner(private)
	verifier, errVerifier := note.NewVerifier(public)
	if errSigner != nil || errVerifier != nil || signer.KeyHash() != verifier.KeyHash() {
		return nil
	}
	return &CheckpointKey{signer, public}
}
