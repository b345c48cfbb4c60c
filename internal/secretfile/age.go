package secretfile

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"filippo.io/age"

	"github.com/edgereel/edgereel/internal/durable"
)

// IdentityFile is the default name of the age identity in a node's directory.
const IdentityFile = "wrap-key.txt"

// Age is a Provider that uses an identity file in the format of age-keygen. The first
// identity in the file wraps keys, and any of them can unwrap.
type Age struct {
	Identity string `json:"identity"`
}

// Name implements Provider.
func (Age) Name() string { return "age" }

func (a Age) String() string { return a.Identity }

func (a Age) slot(wrapped string, place func(string) string) slot {
	return slot{Age: &Age{Identity: place(a.Identity)}, DataKey: wrapped}
}

func (a Age) identities() ([]age.Identity, error) {
	text, err := readText(a.Identity, readPrivate)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("the identity is missing: put it back")
	}
	if err != nil {
		return nil, err
	}
	identities, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil { // do not wrap err, which may quote the secret
		return nil, errors.New("the file holds no age identity: use one created by age-keygen, without a passphrase")
	}
	return identities, nil
}

// makeMissing creates the identity file if it does not exist. It never overwrites one,
// even one that is created concurrently.
func (a Age) makeMissing() error {
	if _, err := os.Lstat(a.Identity); err == nil {
		return nil
	}
	identity, err := age.GenerateX25519Identity()
	if err == nil {
		err = durable.CreateFile(a.Identity, fmt.Appendf(nil, "# public key: %s\n%s\n", identity.Recipient(), identity), 0o600)
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("make the identity: %w: choose a directory that this user can write to, or make it with age-keygen", err)
	}
	return nil
}

func (a Age) wrap(_ context.Context, key []byte) (string, error) {
	identities, err := a.identities()
	if err != nil {
		return "", err
	}
	var recipient age.Recipient
	switch identity := identities[0].(type) {
	case *age.X25519Identity:
		recipient = identity.Recipient()
	case *age.HybridIdentity:
		recipient = identity.Recipient()
	default:
		return "", fmt.Errorf("an identity of the kind %T cannot wrap: make one with age-keygen", identity)
	}
	var wrapped bytes.Buffer
	w, err := age.Encrypt(&wrapped, recipient)
	if err != nil {
		return "", err
	}
	_, err = w.Write(key)
	err = errors.Join(err, w.Close())
	return base64.StdEncoding.EncodeToString(wrapped.Bytes()), err
}

func (a Age) unwrap(_ context.Context, wrapped string) ([]byte, error) {
	identities, err := a.identities()
	if err != nil {
		return nil, err
	}
	raw, err := base64.StdEncoding.DecodeString(wrapped)
	if err != nil {
		return nil, errDamaged
	}
	r, err := age.Decrypt(bytes.NewReader(raw), identities...)
	if _, other := errors.AsType[*age.NoIdentityMatchError](err); other {
		return nil, errors.New("the file was wrapped by another identity: restore that identity, or use the file that was created for this directory")
	}
	if err != nil {
		return nil, errDamaged
	}
	key, err := io.ReadAll(r)
	if err != nil {
		return nil, errDamaged
	}
	return key, nil
}
