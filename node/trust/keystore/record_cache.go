package keystore

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// recordFiles names the two files in which a node caches identical copies of the trust
// record. The node needs the record's CAs and revocations before it can connect to its
// peers and read the original in the registry. The second copy lets it start if one
// file is corrupt.
var recordFiles = []string{"record.json", "record.copy.json"}

// ErrRecordCorrupt means that the node has cached a trust record and no copy of it is
// readable. Until the node fetches the record again, it does not know what is revoked.
var ErrRecordCorrupt = errors.New("the cached trust record is corrupt; copy trust/record.json from another node, or, unless the CA was rotated, start the node while another voter runs")

// Origin is where a node got a record from, ordered by reliability.
type Origin int

const (
	// FromUncheckedFile is a file without a checksum, or no file at all. The node
	// uses such a record, but neither stores it again nor passes it on.
	FromUncheckedFile Origin = iota
	// FromCache is a file with a valid checksum, or another node.
	FromCache
	// FromRegistry means that the record was read from the registry's replicated
	// state. Changes to the trust record must start from a record with this origin.
	FromRegistry
)

// Outranks reports whether r should replace other.
func (r *Record) Outranks(other *Record) bool {
	return r.Seq > other.Seq || r.Seq == other.Seq && r.Origin > other.Origin
}

const checksumPrefix = `{"checksum":"`

// withChecksum returns a JSON object with a checksum inserted as its first field.
// fields is the text of the original object after its opening brace, and is what the
// checksum covers.
func withChecksum(fields []byte) []byte {
	return fmt.Appendf(nil, `%s%x",%s`, checksumPrefix, sha256.Sum256(fields), fields)
}

// writeRecord stores both copies of r.
func (s *Store) writeRecord(r *Record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	text = withChecksum(text[1:])
	for _, name := range recordFiles {
		if err := s.write(name, text); err != nil {
			return err
		}
	}
	return nil
}

// readRecord returns the best readable copy, or an empty record if there is none. If
// there is none because of corruption, it also returns ErrRecordCorrupt.
func (s *Store) readRecord() (*Record, error) {
	best := &Record{Version: recordVersion, Cluster: s.cfg.Cluster}
	var corrupt error
	for _, name := range recordFiles {
		switch r, err := readRecordFile(s.Path(name), s.cfg.Cluster); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			corrupt = fmt.Errorf("%w: %s: %w", ErrRecordCorrupt, s.Path(name), err)
		case r.Outranks(best):
			best = r
		}
	}
	if best.Seq > 0 {
		return best, nil
	}
	return best, corrupt
}

func readRecordFile(path, cluster string) (*Record, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if !bytes.HasPrefix(text, []byte(checksumPrefix)) {
		return decodeUnchecked(text, cluster)
	}
	if _, fields, _ := bytes.Cut(text, []byte(",")); !bytes.Equal(text, withChecksum(fields)) {
		return nil, errors.New("the checksum does not match")
	}
	return decodeRecord(text, cluster, FromCache)
}
