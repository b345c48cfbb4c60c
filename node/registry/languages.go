package registry

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
)

const (
	// maxOperatorLanguages and maxOperatorLanguageBytes limit an operator's compressed files.
	maxOperatorLanguages     = 32
	maxOperatorLanguageBytes = 128 << 10
	// maxLanguagesBytes limits the encoded languages of all operators before roomRules.
	maxLanguagesBytes = 512 << 10
	maxTagBytes       = 35
)

// PutLanguage adds, replaces or removes one of an operator's language files. The node has checked
// the file, and the registry does not read it. An operation that would change nothing is refused
// with [CodeStale], so that a retry stays out of the audit log.
type PutLanguage struct {
	Operator string `json:"operator"`
	Tag      string `json:"tag"`
	// Packed is the compressed file, or empty to remove the language.
	Packed []byte `json:"packed,omitempty"`
	// Digest identifies the uncompressed file, because builds may compress it differently.
	Digest Digest `json:"digest,omitzero"`
}

// languageFiles stores a file once, however many operators use it. It is shared between states, so
// a change replaces the maps.
type languageFiles struct {
	// ByOperator holds the digest of each operator's file, by tag.
	ByOperator map[string]map[string]string `json:"by_operator,omitempty"`
	Packed     map[string][]byte            `json:"packed,omitempty"`
}

// Languages returns an operator's compressed files by tag. Callers must not modify the files.
func (s *State) Languages(operator string) map[string][]byte {
	files := map[string][]byte{}
	for tag, digest := range s.languages.ByOperator[operator] {
		files[tag] = s.languages.Packed[digest]
	}
	return files
}

// HasLanguage reports whether an operation would change nothing.
func (s *State) HasLanguage(op *PutLanguage) bool {
	digest, found := s.languages.ByOperator[op.Operator][op.Tag]
	if len(op.Packed) == 0 {
		return !found
	}
	return digest == op.Digest.String()
}

func (e *editing) putLanguage(op *PutLanguage) *Refusal {
	if r := checkText("the operator", op.Operator, MaxNoteBytes, true); r != nil {
		return r
	}
	if r := checkText("the language tag", op.Tag, maxTagBytes, true); r != nil {
		return r
	}
	if (len(op.Packed) == 0) != op.Digest.IsZero() {
		return invalid("a language file needs both its content and its digest")
	}
	if e.HasLanguage(op) {
		return refuse(CodeStale, "Nothing needs to be done.", "the operation would not change the language %s", op.Tag)
	}
	e.languages = e.languages.with(op)
	e.noteLanguages(op.Operator)
	if len(op.Packed) == 0 {
		return nil
	}
	const hint = "Remove a language that the operator no longer uses."
	own, ownBytes := e.Languages(op.Operator), 0
	for _, packed := range own {
		ownBytes += len(packed)
	}
	switch {
	case len(own) > maxOperatorLanguages:
		return refuse(CodeTooMany, hint, "an operator can have %d languages", maxOperatorLanguages)
	case ownBytes > maxOperatorLanguageBytes:
		return refuse(CodeTooMany, hint, "the operator's languages would take %d bytes after compression; the limit is %d", ownBytes, maxOperatorLanguageBytes)
	case e.rules >= roomRules:
		return nil
	}
	if all, err := json.Marshal(e.languages); err != nil || len(all) > maxLanguagesBytes {
		return refuse(CodeTooMany, upgradeHint, "the languages of all operators would exceed their limit of %d bytes", maxLanguagesBytes)
	}
	return nil
}

// noteLanguages records, in a state that is being built, that the operators' languages have changed.
func (s *State) noteLanguages(operators ...string) {
	s.languageEdits = slices.Clone(s.languageEdits)
	for _, operator := range operators {
		s.languageEdits.put(operator, s.seq, struct{}{})
	}
}

// with returns the files after an operation.
func (l languageFiles) with(op *PutLanguage) languageFiles {
	own := maps.Collect(maps.All(l.ByOperator[op.Operator]))
	if delete(own, op.Tag); len(op.Packed) > 0 {
		own[op.Tag] = op.Digest.String()
	}
	return l.replacing(languageFiles{ByOperator: map[string]map[string]string{op.Operator: own}, Packed: map[string][]byte{op.Digest.String(): op.Packed}})
}

// replacing returns the files after some operators have replaced theirs, without those that no
// operator uses any more.
func (l languageFiles) replacing(some languageFiles) languageFiles {
	next := languageFiles{ByOperator: maps.Collect(maps.All(l.ByOperator)), Packed: make(map[string][]byte, len(l.Packed))}
	for operator, own := range some.ByOperator {
		if next.ByOperator[operator] = own; len(own) == 0 {
			delete(next.ByOperator, operator)
		}
	}
	for _, byTag := range next.ByOperator {
		for _, digest := range byTag {
			if next.Packed[digest] = l.Packed[digest]; next.Packed[digest] == nil {
				next.Packed[digest] = some.Packed[digest]
			}
		}
	}
	return next
}

// IsZero leaves the key out of a snapshot without languages.
func (l languageFiles) IsZero() bool { return len(l.ByOperator) == 0 }

func (l languageFiles) check() error {
	for _, byTag := range l.ByOperator {
		for _, digest := range byTag {
			if len(l.Packed[digest]) == 0 {
				return errors.New("a language file is missing")
			}
		}
	}
	return nil
}

// describe completes the audit event of an applied operation.
func (op *PutLanguage) describe(event *Event) {
	event.Action, event.Operator, event.About = "language removed", op.Operator, op.Operator+" "+op.Tag
	if len(op.Packed) > 0 {
		event.Action, event.About = "language stored", fmt.Sprintf("%s file=%s", event.About, op.Digest)
	}
}
