package backup

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// historyKey is an additional recipient of the segments that one Writer stores. A restore
// gives its private half to the new voters, which can then read segments and nothing else.
//
// The key is random. One that was derived from the cluster's keys, or taken from the target,
// could be known to a former recipient.
type historyKey struct {
	id        string
	recipient age.Recipient
	// encrypted is the private half, for the recipients of the series.
	encrypted []byte
}

func newHistoryKey(recipients []age.Recipient) (historyKey, error) {
	k, secret := historyKey{id: strings.ToLower(rand.Text()[:12])}, ""
	// age refuses to weaken post-quantum recipients with a classic one.
	if _, postQuantum := recipients[0].(*age.HybridRecipient); postQuantum {
		identity, err := age.GenerateHybridIdentity()
		if err != nil {
			return k, err
		}
		k.recipient, secret = identity.Recipient(), identity.String()
	} else {
		identity, err := age.GenerateX25519Identity()
		if err != nil {
			return k, err
		}
		k.recipient, secret = identity.Recipient(), identity.String()
	}
	encrypted, err := age.EncryptReader(strings.NewReader(secret), recipients...)
	if err == nil {
		k.encrypted, err = io.ReadAll(encrypted)
	}
	return k, err
}

func (s Series) historyKeyPrefix() string { return s.prefix() + "history-keys/" }

// addHistoryKey returns the additional recipients of m's object, and sets m.HistoryKey.
func (w *Writer) addHistoryKey(ctx context.Context, m *Manifest) ([]age.Recipient, error) {
	if m.Kind != KindSegment {
		return nil, nil
	}
	m.HistoryKey = w.history.id
	name := w.historyKeyPrefix() + w.history.id + manifestSuffix
	err := getSigned(ctx, w.Store, w.Signer(), name, new([]byte))
	if DefectOf(err) != "" || errors.Is(err, objectstore.ErrCold) {
		err = putSigned(ctx, w.Store, w.cfg.SigningKey, name, w.history.encrypted)
	}
	return []age.Recipient{w.history.recipient}, err
}

// HistoryKeys holds private history keys by their IDs.
type HistoryKeys map[string]string

// Format implements fmt.Formatter so that no verb prints the keys.
func (k HistoryKeys) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "%d history keys", len(k)) }

// HistoryKeys decrypts the history keys of the series. It skips a defective one, because
// the recipients can still read its segments.
func (r *Reader) HistoryKeys(ctx context.Context) (HistoryKeys, error) {
	keys := HistoryKeys{}
	for o, err := range r.Store.List(ctx, r.historyKeyPrefix(), "") {
		var encrypted []byte
		if err == nil {
			err = getSigned(ctx, r.Store, r.Signer(), o.Name, &encrypted)
		}
		if DefectOf(err) != "" {
			continue
		}
		if err != nil {
			return nil, err
		}
		var secret strings.Builder
		plain, err := age.Decrypt(bytes.NewReader(encrypted), r.identities...)
		if err == nil {
			_, err = io.Copy(&secret, plain)
		}
		if err == nil {
			keys[strings.TrimSuffix(path.Base(o.Name), manifestSuffix)] = secret.String()
		}
	}
	return keys, nil
}

// ReadSegment returns the verified content of a segment. It needs the segment's history key,
// or the identity of a recipient.
func (s Series) ReadSegment(ctx context.Context, m Manifest, keys HistoryKeys, identities []age.Identity) ([]byte, error) {
	own, _ := age.ParseIdentities(strings.NewReader(keys[m.HistoryKey])) // an absent key gives none
	r := Reader{Series: s, identities: slices.Concat(own, identities)}
	if len(r.identities) == 0 {
		return nil, ErrWrongKey.errorf("only a recipient can decrypt %s: run `edgereel backup history`", m.Object.Name)
	}
	return r.ReadAll(ctx, m)
}
