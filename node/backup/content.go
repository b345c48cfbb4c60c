package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// ReadAll returns the verified content of a manifest's object.
func (r *Reader) ReadAll(ctx context.Context, m Manifest) ([]byte, error) {
	var b bytes.Buffer
	if err := r.Copy(ctx, &b, m); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// Copy streams the decrypted content of a manifest's object to w. The content is
// authentic only if Copy returns nil.
func (r *Reader) Copy(ctx context.Context, w io.Writer, m Manifest) error {
	return r.read(ctx, m.Object, func(stored io.Reader) error { return r.decode(w, stored, m.Object.PlainBytes) })
}

// Check verifies the size and digest of a manifest's object without decrypting it.
func (s Series) Check(ctx context.Context, m Manifest) error {
	return s.read(ctx, m.Object, func(io.Reader) error { return nil })
}

func (s Series) read(ctx context.Context, o Object, decode func(stored io.Reader) error) error {
	stored, err := s.openObject(ctx, o)
	if errors.Is(err, objectstore.ErrNotFound) {
		return ErrMissingObject.errorf("%s does not exist", o.Name)
	}
	if err != nil {
		return err
	}
	defer stored.Close()
	in := &download{from: io.LimitReader(stored, o.Bytes+1), digest: sha256.New()}
	decodeErr := decode(in)
	// The size and digest explain a failure better than the decoder can, so read the rest.
	if _, err := io.Copy(io.Discard, in); err != nil {
		return fmt.Errorf("read %s: %w", o.Name, err)
	}
	if err := o.checkSize(in.bytes); err != nil {
		return err
	}
	if hex.EncodeToString(in.digest.Sum(nil)) != o.SHA256 {
		return ErrCorruptObject.errorf("%s does not match the digest in its manifest", o.Name)
	}
	if _, ok := errors.AsType[*age.NoIdentityMatchError](decodeErr); ok {
		return ErrWrongKey.errorf("the key does not decrypt %s", o.Name)
	}
	if decodeErr != nil {
		return fmt.Errorf("copy %s: %w", o.Name, decodeErr)
	}
	return nil
}

func (r *Reader) decode(w io.Writer, stored io.Reader, plainBytes int64) error {
	compressed, err := age.Decrypt(stored, r.identities...)
	if err != nil {
		return err
	}
	plain, err := zstd.NewReader(compressed, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(windowBytes))
	if err != nil {
		return err
	}
	defer plain.Close()
	_, err = io.CopyN(w, plain, plainBytes)
	return err
}

func (o Object) checkSize(size int64) error {
	switch {
	case size < o.Bytes:
		return ErrTruncatedObject.errorf("%s has %d of %d bytes", o.Name, size, o.Bytes)
	case size > o.Bytes:
		return ErrCorruptObject.errorf("%s is longer than the %d bytes in its manifest", o.Name, o.Bytes)
	}
	return nil
}

// download measures what is read through it. It repeats its first error, so that a
// broken connection is not mistaken for a truncated object.
type download struct {
	from   io.Reader
	digest hash.Hash
	bytes  int64
	err    error
}

func (d *download) Read(b []byte) (n int, _ error) {
	if d.err == nil {
		n, d.err = d.from.Read(b)
		d.digest.Write(b[:n])
		d.bytes += int64(n)
	}
	return n, d.err
}
