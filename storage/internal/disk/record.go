package disk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
)

// Constants of the records that the node file, the journal and snapshots share.
const (
	// sealVersion is the version of a value that [Seal] encodes.
	sealVersion = 1
	CRCSize     = 4
)

// Castagnoli is the table of every checksum.
var Castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Errors from decoding a record.
var (
	ErrBadCRC      = errors.New("checksum does not match")
	ErrShortRecord = errors.New("record is too short")
)

// GroupCRC returns a checksum of the group ID and b, so that data found under the
// wrong group is rejected.
func GroupCRC(group uint32, b []byte) uint32 {
	var id [4]byte
	binary.BigEndian.PutUint32(id[:], group)
	return crc32.Update(crc32.Checksum(id[:], Castagnoli), Castagnoli, b)
}

// Seal encodes a value as version, payload and CRC32C. The checksum also covers place,
// which is the value's key or file name, so a value stored in the wrong location is
// rejected.
func Seal(place string, payload []byte) []byte { return SealAs(sealVersion, place, payload) }

// SealAs is [Seal] with a given version.
func SealAs(version byte, place string, payload []byte) []byte {
	b := make([]byte, 0, 1+len(payload)+CRCSize)
	b = append(append(b, version), payload...)
	return append(b, SealSum(place, b)...)
}

// SealSum returns the checksum with which [Seal] ends a value.
func SealSum(place string, b []byte) []byte {
	return binary.BigEndian.AppendUint32(nil, crc32.Update(crc32.Checksum([]byte(place), Castagnoli), Castagnoli, b))
}

// Unseal checks a value that [Seal] encoded, and returns its payload.
func Unseal(place string, b []byte) ([]byte, error) {
	_, payload, err := UnsealUpTo(sealVersion, place, b)
	return payload, err
}

// UnsealUpTo is [Unseal] for a value that may have any version up to known.
func UnsealUpTo(known byte, place string, b []byte) (version byte, payload []byte, err error) {
	if len(b) < 1+CRCSize {
		return 0, nil, ErrShortRecord
	}
	body := b[:len(b)-CRCSize]
	if string(SealSum(place, body)) != string(b[len(body):]) {
		return 0, nil, ErrBadCRC
	}
	if body[0] > known {
		return 0, nil, fmt.Errorf("record has version %d, this build knows %d: %w", body[0], known, ErrNewerFormat)
	}
	return body[0], body[1:], nil
}

// AppendBytes appends the length of b, and b.
func AppendBytes(dst, b []byte) []byte {
	return append(binary.BigEndian.AppendUint32(dst, uint32(len(b))), b...)
}

// Decoder reads big-endian fields. Once the input has run out, every read returns
// zero, and Finish returns an error.
type Decoder struct {
	Rest []byte
	// Bad is set once the input has run out.
	Bad bool
}

// Take returns the next n bytes.
func (d *Decoder) Take(n int) []byte {
	if d.Bad || n < 0 || len(d.Rest) < n {
		d.Bad = true
		return nil
	}
	p := d.Rest[:n:n]
	d.Rest = d.Rest[n:]
	return p
}

// Uint32 reads four bytes.
func (d *Decoder) Uint32() uint32 {
	if p := d.Take(4); p != nil {
		return binary.BigEndian.Uint32(p)
	}
	return 0
}

// Uint64 reads eight bytes.
func (d *Decoder) Uint64() uint64 {
	if p := d.Take(8); p != nil {
		return binary.BigEndian.Uint64(p)
	}
	return 0
}

// Bytes reads what [AppendBytes] wrote.
func (d *Decoder) Bytes() []byte { return d.Take(int(d.Uint32())) }

// Hash reads 32 bytes.
func (d *Decoder) Hash() (h [32]byte) {
	copy(h[:], d.Take(32))
	return h
}

// Finish returns an error unless exactly the whole input was read.
func (d *Decoder) Finish() error {
	if d.Bad {
		return ErrShortRecord
	}
	if len(d.Rest) != 0 {
		return fmt.Errorf("%d bytes too many in record", len(d.Rest))
	}
	return nil
}
