package reconcile

import (
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

var (
	// otherSubject matches the normalized headings that describe something else than a booking.
	otherSubject = regexp.MustCompile(`^(round|game|session|player|user|customer|account|kyc|vip|bonus).*status`)
	// vagueHeadings may describe a booking, but also a round or an address.
	vagueHeadings = strings.Fields("state result outcome")

	yesWords = strings.Fields("true t yes y 1")
	noWords  = strings.Fields("false f no n 0")
)

// statusEvidence summarizes the values of a column that may have statuses.
type statusEvidence struct {
	first        string
	seen, varies bool
	// known is set if any value is a status, and unsure if any is not that of a booked row.
	known, unsure bool
	// failure is set if any value is like TX_FAILED, and nonBoolean if any is neither yes nor no.
	failure, nonBoolean bool
}

func (e *statusEvidence) add(word string, format *Format) {
	if !e.seen {
		e.first, e.seen = word, true
	}
	e.varies = e.varies || !strings.EqualFold(word, e.first)
	e.known = e.known || format.isStatus(word)
	e.unsure = e.unsure || !hasWord(bookedStatuses, word) || hasWord(format.NotBooked, word)
	e.nonBoolean = e.nonBoolean || word != "" && !hasWord(yesWords, word) && !hasWord(noWords, word)
	for part := range strings.FieldsFuncSeq(word, func(r rune) bool { return !unicode.IsLetter(r) }) {
		e.failure = e.failure || hasWord(declinedStatuses, part)
	}
}

// refutes reports whether the values show that a column has no statuses. Several unknown values
// under a heading such as "status" probably tell booked rows from failed ones, so they do not.
func (e *statusEvidence) refutes(name string) bool {
	switch {
	case !e.seen || e.known:
		return false
	case otherSubject.MatchString(name):
		return true
	case e.failure:
		return false
	case e.varies:
		return e.nonBoolean && slices.Contains(vagueHeadings, name)
	case name == "success":
		return !hasWord(noWords, e.first)
	default:
		return !strings.EqualFold(e.first, "false") // 0 is often the code of success
	}
}

// ignoreFalseStatuses removes the columns from h that only seem to have statuses.
func (f *File) ignoreFalseStatuses(text []byte, h *header, format Format) error {
	if !f.isGuessed(roleStatus) {
		return nil
	}
	evidence, err := readStatusEvidence(text, format)
	if err != nil {
		return err
	}
	ignores := func(i int) bool {
		refuted := evidence[i].refutes(h.names[i])
		if refuted {
			f.ignoreColumn(i, "it has no known status. If it says which rows are booked, pass --column status=HEADING with --booked and --not-booked")
		}
		return refuted
	}
	if h.statuses = slices.DeleteFunc(h.statuses, ignores); len(h.statuses) == 0 {
		// If a column calls every row booked, it does not matter whether it has the statuses.
		h.ignored = slices.DeleteFunc(h.ignored, func(i int) bool { return !evidence[i].unsure || strings.Contains(h.names[i], "status") && ignores(i) })
	}
	return nil
}

// readStatusEvidence returns an element for each column.
func readStatusEvidence(text []byte, format Format) ([]statusEvidence, error) {
	records, h, err := findHeader(text, format.Columns)
	if err != nil {
		return nil, err
	}
	evidence, candidates := make([]statusEvidence, len(h.names)), slices.Concat(h.statuses, h.ignored)
	for len(candidates) > 0 {
		cells, err := records.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if _, err := h.itemID(cells); err == nil {
			for _, i := range candidates {
				evidence[i].add(cellAt(cells, i), &format)
			}
		}
	}
	return evidence, nil
}
