package archive

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// encryptedSuffix follows a pack's name in the target.
const encryptedSuffix = ".enc"

// packCipher encrypts the parts of one pack. Its key depends on the shard and the pack's name,
// and it authenticates each part's number, so a part cannot be moved to another place.
func (s *shardArchive) packCipher(name string) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, s.key[:], nil, "edgereel/archive-pack/1 "+s.prefix+name, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func partLabel(part int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(part)) }

func (s *shardArchive) PutPack(ctx context.Context, name string, r io.Reader, sizes []int) error {
	aead, err := s.packCipher(name)
	if err != nil {
		return err
	}
	return s.store.Put(ctx, s.prefix+name+encryptedSuffix, &encrypter{aead: aead, plain: r, sizes: sizes})
}

// encrypter reads a pack and encrypts one part at a time.
type encrypter struct {
	aead    cipher.AEAD
	plain   io.Reader
	sizes   []int
	part    int
	pending bytes.Reader
}

func (e *encrypter) Read(b []byte) (int, error) {
	if e.pending.Len() == 0 && e.part < len(e.sizes) {
		plain := make([]byte, e.sizes[e.part])
		if _, err := io.ReadFull(e.plain, plain); err != nil {
			return 0, fmt.Errorf("read part %d of the pack: %w", e.part, err)
		}
		e.pending.Reset(e.aead.Seal(nil, nil, plain, partLabel(e.part))) //nolint:gosec // the AEAD draws its own nonces
		e.part++
	}
	return e.pending.Read(b)
}

func (s *shardArchive) ReadPack(ctx context.Context, name string, parts journal.PackSpan) ([]byte, error) {
	ctx, cancel := s.whileReading(ctx)
	defer cancel()
	b, err := s.readEncrypted(ctx, name, parts)
	if errors.Is(err, objectstore.ErrNotFound) && s.folder != nil {
		if err = s.checkFolder(ctx); err == nil {
			b, err = s.readExactly(ctx, s.folder, s.prefix+name, parts.Offset, parts.Bytes())
		}
	}
	return b, asNotExist(err)
}

func (s *shardArchive) readEncrypted(ctx context.Context, name string, parts journal.PackSpan) ([]byte, error) {
	aead, err := s.packCipher(name)
	if err != nil {
		return nil, err
	}
	object, extra := s.prefix+name+encryptedSuffix, aead.Overhead()
	offset := parts.Offset + int64(parts.Part*extra)
	b, err := s.readExactly(ctx, s.store, object, offset, parts.Bytes()+int64(len(parts.Sizes)*extra))
	if err != nil {
		return nil, err
	}
	plain := make([]byte, 0, parts.Bytes())
	for i, size := range parts.Sizes {
		if plain, err = aead.Open(plain, nil, b[:size+extra], partLabel(parts.Part+i)); err != nil {
			return nil, s.damage(s.store, object, offset, err.Error())
		}
		b, offset = b[size+extra:], offset+int64(size+extra)
	}
	return plain, nil
}

func (s *shardArchive) readExactly(ctx context.Context, store objectstore.Ranged, name string, offset, length int64) ([]byte, error) {
	b, err := store.ReadRange(ctx, name, offset, length)
	if err == nil && int64(len(b)) < length {
		return nil, s.damage(store, name, offset+int64(len(b)), "the object is truncated")
	}
	return b, err
}

func (s *shardArchive) damage(store objectstore.Store, name string, offset int64, reason string) error {
	return &storage.DamageError{File: store.String() + "/" + name, Group: s.shard, Offset: offset, Reason: reason}
}

// ListRemovable omits storage.archive.folder, which is only read.
func (s *shardArchive) ListRemovable(ctx context.Context, dir string) ([]string, error) {
	return s.list(ctx, dir, s.store)
}

func (s *shardArchive) Remove(ctx context.Context, ref journal.SegmentRef) error {
	if err := s.store.Delete(ctx, s.prefix+ref.ArchiveName()+objectSuffix); err != nil {
		return err
	}
	return s.cache.evict(ctx, ref)
}

func (s *shardArchive) Delete(ctx context.Context, name string) error {
	suffix := objectSuffix
	if path.Ext(name) == ".pack" {
		suffix = encryptedSuffix
	}
	if err := s.store.Delete(ctx, s.prefix+name+suffix); err != nil || s.folder == nil {
		return err
	}
	// The folder may be mounted read-only, which is no failure unless it has the file.
	if _, err := s.folder.Stat(ctx, s.prefix+name); errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	// The shard's directory must stay, because an empty folder looks like a bare mount point.
	return objectstore.Dir{Root: filepath.Join(s.folder.Place, s.prefix)}.Detached().Delete(ctx, name)
}
