package backup

import (
	"errors"
	"fmt"
)

// Defect is a kind of fault in a backup. Its text is stable and appears in reports.
type Defect string

// The defects that a Reader detects.
const (
	ErrNoBackup        Defect = "no_backup"        // no snapshot exists for the requested cluster, group or time
	ErrWrongKey        Defect = "wrong_key"        // no identity matches a recipient
	ErrWrongSigner     Defect = "wrong_signer"     // the signer is not the expected one
	ErrBadSignature    Defect = "bad_signature"    // a manifest was changed after it was signed
	ErrCorruptManifest Defect = "corrupt_manifest" // a manifest cannot be parsed
	ErrSwappedManifest Defect = "swapped_manifest" // a manifest was signed under another name
	ErrMissingManifest Defect = "missing_manifest" // a manifest or head that must exist does not
	ErrMissingObject   Defect = "missing_object"   // a manifest's object does not exist
	ErrTruncatedObject Defect = "truncated_object" // an object is shorter than its manifest says
	ErrCorruptObject   Defect = "corrupt_object"   // an object's digest or content is wrong
	ErrMissingEntries  Defect = "missing_entries"  // entries in the middle of a chain were removed
	ErrTruncatedTail   Defect = "truncated_tail"   // the entries end before the head says
	ErrGap             Defect = "gap"              // entries were compacted before they could be uploaded
	ErrMissingKey      Defect = "missing_key"      // the key bundle lacks a key that a manifest requires
	ErrChainMismatch   Defect = "chain_mismatch"   // a replay does not reproduce a manifest's hash
	ErrNewerFormat     Defect = "newer_format"     // a newer build wrote the backup
)

func (d Defect) Error() string { return string(d) }

// DefectOf returns the defect that err matches, or "".
func DefectOf(err error) Defect {
	d, _ := errors.AsType[Defect](err)
	return d
}

// IsDamage reports whether err means that an object is missing or corrupt, so that a voter
// may replace it.
func IsDamage(err error) bool { return DefectOf(err) != "" && !errors.Is(err, ErrNewerFormat) }

func (d Defect) errorf(format string, args ...any) error {
	return fmt.Errorf("%w: %w", d, fmt.Errorf(format, args...))
}
