package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

var (
	bookedStatuses = strings.Fields("ok success successful succeeded complete completed booked posted settled processed confirmed approved accepted committed done paid ts_success rs_ok")

	declinedStatuses = strings.Fields("failed fail failure unsuccessful declined rejected refused denied error ts_declined")

	// unclearStatuses mean different things at different casinos: a cancelled bet may have been
	// booked and refunded, or never booked. They only help to recognise a column.
	unclearStatuses = strings.Fields("pending cancelled canceled void voided reversed rolled_back ts_rolled_back timeout")
)

func hasWord(words []string, word string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return strings.EqualFold(strings.TrimSpace(w), word) })
}

func (f *Format) isStatus(word string) bool {
	if !utf8.ValidString(word) { // it may be one of the user's statuses in another encoding
		return slices.ContainsFunc(f.Booked, isNotASCII) || slices.ContainsFunc(f.NotBooked, isNotASCII)
	}
	return hasWord(bookedStatuses, word) || hasWord(declinedStatuses, word) || hasWord(unclearStatuses, word) || hasWord(f.Booked, word) || hasWord(f.NotBooked, word)
}

// isBooked reports whether every status of a row is known to mean that the casino has booked it.
func (f *Format) isBooked(h *header, cells []string) (bool, error) {
	if _, named := f.Columns[roleStatus]; !named && len(h.statuses) == 0 {
		return true, f.checkNoStatus(h, cells)
	}
	var unknown error
	for _, i := range h.statuses {
		switch status := cellAt(cells, i); {
		case !utf8.ValidString(status):
			return false, h.checkCell(cells, i)
		case hasWord(f.NotBooked, status):
			return false, nil
		case hasWord(f.Booked, status), hasWord(bookedStatuses, status):
		case hasWord(declinedStatuses, status):
			return false, nil
		default:
			unknown = cmp.Or(unknown, fmt.Errorf("the status %[1]q in the column %[2]q is not known: pass --booked=%[1]q if such a row has changed the balance, "+
				"or else --not-booked=%[1]q; if the column has no statuses, pass --column status=HEADING, or --column status= for none", fmt.Sprintf("%.64s", status), h.titles[i]))
		}
	}
	return unknown == nil, unknown
}

// checkNoStatus fails if a column with an unknown heading seems to have statuses.
func (f *Format) checkNoStatus(h *header, cells []string) error {
	for _, i := range h.ignored {
		word := cellAt(cells, i)
		if word != "" && strings.Contains(h.names[i], "status") || f.isStatus(word) {
			return fmt.Errorf("%[1]q in the column %[2]q looks like a status: pass --column status=%[2]q, or --column status= if every row is booked", word, h.titles[i])
		}
	}
	return nil
}
