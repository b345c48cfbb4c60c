package keystore

import "errors"

// v0.2.0 cached the trust record without a checksum. Adding one would vouch for whatever the file
// holds, so the node uses that record only until a voter or the registry supplies it. SaveRecord
// then replaces the file atomically, and the checksum shows that this migration is done.

// decodeUnchecked parses a file without a checksum.
func decodeUnchecked(text []byte, cluster string) (*Record, error) {
	r, err := decodeRecord(text, cluster, FromUncheckedFile)
	// If corruption raised Seq, this record would appear newer than the registry's. Every
	// change logs an event with the record's new Seq, so the two numbers must be equal.
	if err == nil && (len(r.Log) == 0 || r.Log[len(r.Log)-1].Seq != r.Seq) {
		return nil, errors.New("the sequence number does not match the audit log")
	}
	return r, err
}

// Unchecked reports whether the record comes from a file without a checksum.
func (r *Record) Unchecked() bool { return r.Seq > 0 && r.Origin == FromUncheckedFile }
