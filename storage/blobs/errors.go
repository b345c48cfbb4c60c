package blobs

import (
	"encoding/hex"
	"errors"
	"fmt"
)

// Errors returned by a Store.
var (
	// ErrNotFound means that the blob is not in this store.
	ErrNotFound = errors.New("blob is not stored here")
	// ErrBusy means that another call is writing to the same upload.
	ErrBusy = errors.New("another upload of the same blob is being written")
	// ErrTooLarge means that the blob exceeds Config.MaxBytes.
	ErrTooLarge = errors.New("blob exceeds this node's size limit")
	// ErrTooMany means that unfinished uploads have reached their count or size limit.
	ErrTooMany = errors.New("too many unfinished uploads")
	// ErrNoSpace means that Config.HasSpace refused a blob. An upload can resume later.
	ErrNoSpace = errors.New("too little free disk space")
	// ErrClosed is returned after Close.
	ErrClosed = errors.New("blob store is closed")
)

// DigestError means that the received content does not match its digest. Nothing was
// stored.
type DigestError struct {
	Want, Got Digest
	Size      int64
}

func (e *DigestError) Error() string {
	return fmt.Sprintf("the %d bytes received have SHA-256 %s, not %s; send the blob again", e.Size, e.Got, e.Want)
}

// SizeError means that a blob is shorter or longer than its declared size.
type SizeError struct {
	Digest    Digest
	Want, Got int64
}

func (e *SizeError) Error() string {
	return fmt.Sprintf("blob %s was announced with %d bytes, not %d", e.Digest, e.Want, e.Got)
}

// OffsetError means that a chunk has the wrong offset. The upload must resume at Want.
type OffsetError struct {
	Digest    Digest
	Want, Got int64
}

func (e *OffsetError) Error() string {
	return fmt.Sprintf("upload of %s must resume at offset %d, not %d", e.Digest, e.Want, e.Got)
}

// DamageError means that a stored file no longer matches its digest. The file has been
// moved aside, so the store no longer has the blob.
type DamageError struct {
	Digest Digest
	// Got is the digest of the bytes that were found.
	Got Digest
	// File is the path that the corrupt file was moved to.
	File string
}

func (e *DamageError) Error() string {
	return fmt.Sprintf("blob %s is damaged on disk (found %s); moved aside to %s", e.Digest, e.Got, e.File)
}

// Digest is the SHA-256 that names a blob.
type Digest [32]byte

func (d Digest) String() string { return hex.EncodeToString(d[:]) }

// ParseDigest parses 64 lowercase hexadecimal digits.
func ParseDigest(text string) (Digest, error) {
	var d Digest
	if len(text) != 2*len(d) {
		return d, fmt.Errorf("digest %q has %d characters, not %d", text, len(text), 2*len(d))
	}
	if _, err := hex.Decode(d[:], []byte(text)); err != nil {
		return d, fmt.Errorf("digest %q is not hexadecimal: %w", text, err)
	}
	if d.String() != text {
		return d, fmt.Errorf("digest %q has capital letters", text)
	}
	return d, nil
}
