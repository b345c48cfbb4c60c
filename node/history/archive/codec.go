package archive

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"
)

const (
	// maxSegmentBytes bounds the memory that a corrupt object can claim.
	maxSegmentBytes = 1 << 30
	// workFactor is the lowest that scrypt allows. The passphrase is a random 256-bit
	// key, which needs no stretching.
	workFactor = 1
)

// codec compresses and encrypts segments. Unlike a backup, the archive uses a symmetric
// key, because the nodes must read it.
type codec struct {
	recipient *age.ScryptRecipient
	identity  *age.ScryptIdentity
	encoder   *zstd.Encoder
	decoder   *zstd.Decoder
}

func newCodec(key [32]byte) (c codec, err error) {
	var errs [4]error
	c.recipient, errs[0] = age.NewScryptRecipient(hex.EncodeToString(key[:]))
	c.identity, errs[1] = age.NewScryptIdentity(hex.EncodeToString(key[:]))
	c.encoder, errs[2] = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20))
	c.decoder, errs[3] = zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxSegmentBytes))
	if err := errors.Join(errs[:]...); err != nil {
		return c, fmt.Errorf("set up the encryption of the archive: %w", err)
	}
	c.recipient.SetWorkFactor(workFactor)
	c.identity.SetMaxWorkFactor(workFactor)
	return c, nil
}

func (c codec) encode(data []byte) ([]byte, error) {
	var object bytes.Buffer
	w, err := age.Encrypt(&object, c.recipient)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(c.encoder.EncodeAll(data, nil))
	if err = errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	return object.Bytes(), nil
}

func (c codec) decode(object []byte) ([]byte, error) {
	r, err := age.Decrypt(bytes.NewReader(object), c.identity)
	if err != nil {
		return nil, err
	}
	compressed, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	return c.decoder.DecodeAll(compressed, nil)
}
