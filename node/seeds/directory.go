package seeds

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"sync"
)

// Directory pseudonymises players for the journal. It derives a keyed digest for
// finding a player's wallet, and encrypts each player ID with a separate key.
type Directory struct {
	random   io.Reader
	lookup   []byte
	wrapping []byte
	// others holds the inactive wrapping keys. They can decrypt per-player keys but
	// never encrypt new ones.
	others [][]byte
	// macs holds HMACs with the lookup key. Finding a player takes a digest for each currency,
	// and setting up the key would be most of that work.
	macs *sync.Pool
}

type directoryFile struct {
	Version  int    `json:"version"`
	Lookup   []byte `json:"lookup_key"`
	Wrapping []byte `json:"wrapping_key"`
}

// NewDirectory generates new keys. If random is nil, crypto/rand is used.
func NewDirectory(random io.Reader) (*Directory, error) {
	d := &Directory{random: orSystem(random), lookup: make([]byte, keyBytes), wrapping: make([]byte, keyBytes), macs: new(sync.Pool)}
	if err := errors.Join(fill(d.random, d.lookup), fill(d.random, d.wrapping)); err != nil {
		return nil, err
	}
	return d, nil
}

// LoadDirectory reads a file written by Save.
func LoadDirectory(path string, random io.Reader) (*Directory, error) {
	var form directoryFile
	if err := readSecret(path, &form); err != nil {
		return nil, err
	}
	if len(form.Lookup) != keyBytes || len(form.Wrapping) != keyBytes {
		return nil, fmt.Errorf("key file %s: lookup_key and wrapping_key must have %d bytes each", path, keyBytes)
	}
	return &Directory{random: orSystem(random), lookup: form.Lookup, wrapping: form.Wrapping, macs: new(sync.Pool)}, nil
}

// Save atomically writes the keys to a file that only its owner can read.
func (d *Directory) Save(path string) error {
	return writeSecret(path, directoryFile{Version: fileVersion, Lookup: d.lookup, Wrapping: d.wrapping})
}

// Lookup returns the HMAC that identifies a player's wallet. Without the key, it
// cannot be linked to the player, even by trying every player ID.
func (d *Directory) Lookup(operator, player, currency string) [32]byte {
	pool := d.macs
	if pool == nil { // the zero Directory
		pool = new(sync.Pool)
	}
	mac, ok := pool.Get().(hash.Hash)
	if !ok {
		mac = hmac.New(sha256.New, d.lookup)
	}
	defer pool.Put(mac)
	mac.Reset()
	mac.Write(fields("edgereel player lookup", []byte(operator), []byte(player), []byte(currency)))
	return [32]byte(mac.Sum(nil))
}

// SealIdentity encrypts a player ID with a new per-player key, and then encrypts that
// key with the directory's wrapping key. It returns the encrypted ID and the encrypted
// key. Destroying the encrypted key is enough to erase the player ID.
func (d *Directory) SealIdentity(wallet [16]byte, player string) (identity, wrapped []byte, err error) {
	key := make([]byte, keyBytes)
	if err := fill(d.random, key); err != nil {
		return nil, nil, err
	}
	identity, err = seal(d.random, key, []byte(player), fields("edgereel identity", wallet[:]))
	if err != nil {
		return nil, nil, fmt.Errorf("seal identity: %w", err)
	}
	wrapped, err = seal(d.random, d.wrapping, key, fields("edgereel identity key", wallet[:]))
	if err != nil {
		return nil, nil, fmt.Errorf("wrap identity key: %w", err)
	}
	return identity, wrapped, nil
}

// OpenIdentity decrypts a player ID. It returns ErrSealBroken if decryption fails.
func (d *Directory) OpenIdentity(wallet [16]byte, identity, wrapped []byte) (player string, err error) {
	key, err := open(d.wrapping, wrapped, fields("edgereel identity key", wallet[:]))
	for i := 0; err != nil && i < len(d.others); i++ {
		key, err = open(d.others[i], wrapped, fields("edgereel identity key", wallet[:]))
	}
	if err != nil {
		return "", fmt.Errorf("unwrap identity key: %w", err)
	}
	plain, err := open(key, identity, fields("edgereel identity", wallet[:]))
	if err != nil {
		return "", fmt.Errorf("open identity: %w", err)
	}
	return string(plain), nil
}

// Format implements fmt.Formatter so that no verb prints the keys.
func (d Directory) Format(f fmt.State, _ rune) { fmt.Fprint(f, "seeds.Directory") }
