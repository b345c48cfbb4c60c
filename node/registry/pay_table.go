package registry

import "slices"

// maxPayTableFindings limits the sentences of a PayTableFindings.
const maxPayTableFindings = 16

// PayTableFindings holds what the comparison of a revision's pay table with its module showed, in sentences.
// A revision has no report of its own.
type PayTableFindings struct {
	Shown    []string `json:"shown,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Open     []string `json:"open,omitempty"`
}

// RecordsPayTables reports whether a revision may have PayTableFindings.
func (s *State) RecordsPayTables() bool { return s.rules >= payTableRules }

func (f *PayTableFindings) check() *Refusal {
	if f == nil {
		return nil
	}
	sentences := slices.Concat(f.Shown, f.Warnings, f.Open)
	if len(sentences) > maxPayTableFindings {
		return invalid("a revision can have at most %d findings about its pay table", maxPayTableFindings)
	}
	for _, sentence := range sentences {
		if r := checkText("a finding about the pay table", sentence, MaxNoteBytes, true); r != nil {
			return r
		}
	}
	return nil
}
