package registry

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
)

// languageRules added the operators' language files.
const languageRules = 6

const (
	// maxLanguagesBytes limits the encoded languages of all operators. Together with maxBytes and
	// maxOperatorsBytes, it keeps the registry small enough to send in one message.
	maxLanguagesBytes = 512 << 10
	// These limits keep one operator from using all of that space.
	maxOperatorLanguages     = 32
	maxOperatorLanguageBytes = 128 << 10
	maxTagBytes              = 35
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

// KeepsLanguages reports whether every voter of the registry can apply [PutLanguage].
func (s *State) KeepsLanguages() bool { return s.rules >= languageRules }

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
	if len(op.Packed) == 0 {
		return nil
	}
	const hint = "Remove a language that the operator no longer uses."
	own, ownBytes := e.Languages(op.Operator), 0
	for _, packed := range own {
		ownBytes += len(packed)
	}
	switch all, err := json.Marshal(e.languages); {
	case len(own) > maxOperatorLanguages:
		return refuse(CodeTooMany, hint, "an operator can have %d languages", maxOperatorLanguages)
	case ownBytes > maxOperatorLanguageBytes:
		return refuse(CodeTooMany, hint, "the operator's languages would take %d bytes after compression; the limit is %d", ownBytes, maxOperatorLanguageBytes)
	case err != nil || len(all) > maxLanguagesBytes:
		return refuse(CodeTooMany, "Remove a language, or ask an administrator to remove another operator's.",
			"the languages of all operators would exceed their limit of %d bytes", maxLanguagesBytes)
	}
	return nil
}

// with returns the files after an operation, without those that no operator uses any more.
func (l languageFiles) with(op *PutLanguage) languageFiles {
	own := maps.Collect(maps.All(l.ByOperator[op.Operator]))
	if delete(own, op.Tag); len(op.Packed) > 0 {
		own[op.Tag] = op.Digest.String()
	}
	next := languageFiles{ByOperator: maps.Collect(maps.All(l.ByOperator)), Packed: map[string][]byte{}}
	if next.ByOperator[op.Operator] = own; len(own) == 0 {
		delete(next.ByOperator, op.Operator)
	}
	for _, byTag := range next.ByOperator {
		for _, digest := range byTag {
			if next.Packed[digest] = l.Packed[digest]; next.Packed[digest] == nil {
				next.Packed[digest] = op.Packed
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
