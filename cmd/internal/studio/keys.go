package studio

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/edgereel/edgereel/api/dsse"
)

// KeysNew holds the flags of `edgereel studio keys new`.
type KeysNew struct {
	Out    string `help:"File for the private key; the public key is written to FILE.pub." required:"" placeholder:"FILE" type:"path"`
	Studio string `help:"Studio name to use in the command printed for the administrator (default: a placeholder)." default:"NAME" placeholder:"NAME"`
	JSON   bool   `help:"Print JSON, see docs/cli-json.md."`
}

// KeysNewReport is what --json prints.
type KeysNewReport struct {
	Schema      int    `json:"schema"`
	KeyID       string `json:"key_id"` // the first 16 digits of the SHA-256 of the public key
	PublicKey   string `json:"public_key"`
	PrivateFile string `json:"private_file"`
	PublicFile  string `json:"public_file"`
}

func (*KeysNew) Help() string {
	return `Generates an Ed25519 key pair and writes it to two new PEM files. The private
key (PKCS #8) is readable only by you and never leaves this machine. Give the
public key to an administrator of the cluster. Existing files are never
overwritten.

Example:
  edgereel studio keys new --out acme.key`
}

// Do generates the key pair and writes both files.
func (k *KeysNew) Do(out io.Writer) error {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return fmt.Errorf("generate a key: %w", err)
	}
	open := k.Out + ".pub"
	if err := dsse.WritePrivate(k.Out, private); err != nil {
		return err
	}
	if err := dsse.WritePublic(open, public); err != nil {
		return errors.Join(err, os.Remove(k.Out))
	}
	r := KeysNewReport{Schema: 1, KeyID: dsse.KeyID(public), PublicKey: hex.EncodeToString(public), PrivateFile: k.Out, PublicFile: open}
	if k.JSON {
		return printJSON(out, r)
	}
	_, err = fmt.Fprintf(out, `key id   %s
private  %s   keep it safe; it cannot be recovered
public   %s   for the administrator of the cluster:
         edgereel studio keys add --studio %s --public %s --person NAME
`, r.KeyID, r.PrivateFile, r.PublicFile, k.Studio, r.PublicFile)
	return err
}
