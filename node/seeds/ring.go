package seeds

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"
)

// SeedBytes is the length of a session seed.
const SeedBytes = 32

// Ring encrypts session seeds with its newest active key, and decrypts them with any
// of its keys.
type Ring struct {
	random io.Reader
	now    func() time.Time // if nil, time.Now is used
	keys   []ringKey
}

type ringKey struct {
	ID  string `json:"id"`
	Key []byte `json:"key"`
	// Created is also the time from which the key is used for encryption.
	Created time.Time `json:"created"`
	State   string    `json:"state"`
}

type ringFile struct {
	Version int       `json:"version"`
	Keys    []ringKey `json:"keys"`
}

// NewRing returns a ring with one new key. If random is nil, crypto/rand is used.
func NewRing(random io.Reader, now time.Time) (*Ring, error) {
	return (&Ring{random: orSystem(random)}).Rotate(now)
}

// LoadRing reads a file written by Save. The ring uses the given reader to generate
// nonces and keys. A nil reader means crypto/rand.
func LoadRing(path string, random io.Reader) (*Ring, error) {
	var form ringFile
	if err := readSecret(path, &form); err != nil {
		return nil, err
	}
	r := &Ring{random: orSystem(random), keys: form.Keys}
	if err := r.check(); err != nil {
		return nil, fmt.Errorf("key file %s: %w", path, err)
	}
	return r, nil
}

func (r *Ring) check() error {
	seen := map[string]bool{}
	for i, k := range r.keys {
		switch {
		case k.ID == "" || seen[k.ID]:
			return fmt.Errorf("key %d has a missing or duplicate id", i)
		case len(k.Key) != keyBytes:
			return fmt.Errorf("key %q has %d bytes, want %d", k.ID, len(k.Key), keyBytes)
		case k.State != stateActive && k.State != stateDecryptOnly:
			return fmt.Errorf("key %q is %q, want %s or %s", k.ID, k.State, stateActive, stateDecryptOnly)
		}
		seen[k.ID] = true
	}
	_, err := r.active()
	return err
}

// Save atomically writes the ring to a file that only its owner can read.
func (r *Ring) Save(path string) error {
	return writeSecret(path, ringFile{Version: fileVersion, Keys: r.keys})
}

// Rotate returns a ring with a new active key, in which the existing keys only
// decrypt. Distribute the new ring to every node before any node seals with it.
func (r *Ring) Rotate(now time.Time) (*Ring, error) {
	next := &Ring{random: r.random}
	for _, k := range r.keys {
		k.State = stateDecryptOnly
		next.keys = append(next.keys, k)
	}
	id, err := newKeyID(r.random)
	if err != nil {
		return nil, err
	}
	key := make([]byte, keyBytes)
	if err := fill(r.random, key); err != nil {
		return nil, err
	}
	next.keys = append(next.keys, ringKey{ID: id, Key: key, Created: now.UTC(), State: stateActive})
	return next, nil
}

// Succeed returns a ring with a new key that takes over at the given time. The current
// keys stay in use until then, which leaves time to distribute the ring to every node.
func (r *Ring) Succeed(from time.Time) (*Ring, error) {
	next, err := r.Rotate(from)
	if err == nil {
		copy(next.keys, r.keys)
	}
	return next, err
}

// SetClock replaces the clock that selects the active key. Call it before the ring is
// used.
func (r *Ring) SetClock(now func() time.Time) { r.now = now }

// active returns the key with which to encrypt new seeds. That is the newest active
// key whose start time has passed. If no key has started yet, it is the key that will
// start first.
func (r *Ring) active() (ringKey, error) {
	now := time.Now
	if r.now != nil {
		now = r.now
	}
	var due, early *ringKey
	for i := range r.keys {
		k := &r.keys[i]
		switch {
		case k.State != stateActive:
		case k.Created.After(now()):
			if early == nil || k.Created.Before(early.Created) {
				early = k
			}
		case due == nil || k.Created.After(due.Created):
			due = k
		}
	}
	if due == nil && early == nil {
		return ringKey{}, errors.New("no key is active, so seeds cannot be encrypted")
	}
	return *cmp.Or(due, early), nil
}

// KeyIDs lists the keys, oldest first as in the file.
func (r *Ring) KeyIDs() []string {
	ids := make([]string, len(r.keys))
	for i, k := range r.keys {
		ids[i] = k.ID
	}
	return ids
}

// Seal encrypts a seed for one session. The caller must store keyID with the result.
func (r *Ring) Seal(seed [SeedBytes]byte, wallet [16]byte, session uint64, epoch uint32) (sealed []byte, keyID string, err error) {
	k, err := r.active()
	if err != nil {
		return nil, "", err
	}
	sealed, err = seal(r.random, k.Key, seed[:], seedContext(k.ID, wallet, session, epoch))
	if err != nil {
		return nil, "", fmt.Errorf("seal seed: %w", err)
	}
	return sealed, k.ID, nil
}

// Open decrypts a seed. It fails with ErrUnknownKey or ErrSealBroken.
func (r *Ring) Open(sealed []byte, keyID string, wallet [16]byte, session uint64, epoch uint32) ([SeedBytes]byte, error) {
	for _, k := range r.keys {
		if k.ID != keyID {
			continue
		}
		plain, err := open(k.Key, sealed, seedContext(keyID, wallet, session, epoch))
		if err != nil {
			return [SeedBytes]byte{}, fmt.Errorf("open seed: %w", err)
		}
		if len(plain) != SeedBytes {
			return [SeedBytes]byte{}, fmt.Errorf("open seed: %w", ErrSealBroken)
		}
		return [SeedBytes]byte(plain), nil
	}
	return [SeedBytes]byte{}, fmt.Errorf("open seed: key %.40q: %w", keyID, ErrUnknownKey)
}

func seedContext(keyID string, wallet [16]byte, session uint64, epoch uint32) []byte {
	return fields("edgereel session seed", wallet[:],
		binary.BigEndian.AppendUint64(nil, session),
		binary.BigEndian.AppendUint32(nil, epoch), []byte(keyID))
}

// Format implements fmt.Formatter so that every verb prints only the key IDs.
func (r Ring) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "seeds.Ring%q", r.KeyIDs()) }
