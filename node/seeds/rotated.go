package seeds

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"time"
)

// Key is one that the running cluster made. It is used beside those of the files.
type Key struct {
	ID string
	// Secret has 32 bytes. Of a token key it may be missing, and Public is then needed.
	Secret, Public []byte
	Since          time.Time
	// Active keys seal or sign; the others only open or verify.
	Active bool
}

func (k Key) state(passive string) string {
	if k.Active {
		return stateActive
	}
	return passive
}

// With gives a ring with one more key. An active one seals at once, whatever the clock
// says; only a key that was added to the file later can succeed it.
func (r *Ring) With(k Key) *Ring {
	next := *r
	next.keys = append(slices.Clone(r.keys), ringKey{ID: k.ID, Key: k.Secret, Created: k.Since, State: k.state(stateDecryptOnly)})
	for i, old := range r.keys {
		if k.Active && (i == 0 || !old.Created.After(k.Since)) {
			next.keys[i].State = stateDecryptOnly
		}
	}
	return &next
}

// Proof shows another holder of the ring that a node holds it too.
func (r *Ring) Proof(node string) ([]byte, error) {
	return hkdf.Key(sha256.New, r.keys[0].Key, nil, "edgereel-holds-seeds "+node, sha256.Size)
}

// Encode gives the content of the ring's file.
func (r *Ring) Encode() ([]byte, error) {
	return json.Marshal(ringFile{Version: fileVersion, Keys: r.keys})
}

// With gives the keys and one more. An active one is the only one that signs.
func (t *Tokens) With(k Key) *Tokens {
	if k.Active {
		t = t.Public()
	}
	return &Tokens{keys: append(slices.Clone(t.keys), tokenKey{ID: k.ID, Public: ed25519.PublicKey(k.Public), Seed: k.Secret, Created: k.Since, State: k.state(stateVerifyOnly)})}
}

// Public gives keys that verify and cannot issue.
func (t *Tokens) Public() *Tokens {
	keys := slices.Clone(t.keys)
	for i := range keys {
		keys[i].Seed = nil
	}
	return &Tokens{keys: keys}
}

// Encode gives the content of the keys' file.
func (t *Tokens) Encode() ([]byte, error) {
	return json.Marshal(tokensFile{Version: fileVersion, Keys: t.keys})
}

// With gives a directory with one more wrapping key. The lookup key never changes: the
// journal finds wallets by its digests.
func (d *Directory) With(k Key) *Directory {
	next, other := *d, k.Secret
	if k.Active {
		next.wrapping, other = k.Secret, d.wrapping
	}
	next.others = append(slices.Clone(d.others), other)
	return &next
}

// ForLookup gives a directory that finds the same wallets and opens no player's identity.
func (d *Directory) ForLookup() (*Directory, error) {
	next := &Directory{random: d.random, lookup: d.lookup, wrapping: make([]byte, keyBytes)}
	return next, fill(d.random, next.wrapping)
}

// Encode gives the content of the directory's file.
func (d *Directory) Encode() ([]byte, error) {
	return json.Marshal(directoryFile{Version: fileVersion, Lookup: d.lookup, Wrapping: d.wrapping})
}
