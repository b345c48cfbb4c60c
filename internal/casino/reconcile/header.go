package reconcile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// The roles of columns. A file needs an amount, and either an id or a round and a type.
const (
	roleID       = "id"
	roleRound    = "round"
	roleType     = "type"
	roleAmount   = "amount"
	roleCurrency = "currency"
	roleTime     = "time"
	roleStatus   = "status"
)

// headings lists the usual normalized headings of each role. The provider's ids come first,
// because a casino's file often has its own ids too.
var headings = map[string][]string{
	roleID:       {"providertransactionid", "externaltransactionid", "externalid", "transactionid", "transaction", "txid", "reference", "id"},
	roleRound:    {"providerroundid", "providerbetref", "casinoround", "externalroundid", "roundid", "round"},
	roleType:     {"transactiontype", "type", "kind"},
	roleAmount:   {"cashamount", "amount", "amountminor", "amountcents"},
	roleCurrency: {"currency", "currencycode"},
	roleTime:     {"transactiondatetime", "time", "timeutc", "timestamp", "datetime", "createdat", "date"},
	roleStatus:   {"status"},
}

// maxTitleLines limits the search for the header.
const maxTitleLines = 50

// header maps roles to columns.
type header struct {
	names   []string
	columns map[string]int
}

// normalize keeps only the letters and digits, in lower case.
func normalize(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

// findHeader returns the first line that has the required columns, and a reader of the lines after it.
func findHeader(text []byte, named map[string]string) (*csv.Reader, *header, error) {
	wanted := maps.Clone(headings)
	for role, heading := range named {
		if wanted[role] == nil {
			return nil, nil, fmt.Errorf("--column %.20s: the role must be one of %s", role, strings.Join(slices.Sorted(maps.Keys(headings)), ", "))
		}
		wanted[role] = []string{normalize(heading)}
	}
	if named[roleRound] != "" && named[roleID] == "" {
		delete(wanted, roleID)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, nil, errors.New("the file is empty")
	}
	records, h := scanForHeader(text, wanted, func(h *header) bool {
		return h.has(roleAmount) && (h.has(roleID) || h.has(roleRound) && h.has(roleType))
	})
	if h != nil {
		return records, h, h.check(named)
	}
	return nil, nil, errors.New("no line has the headings transaction_id and amount, separated by commas, semicolons or tabs: " +
		"add a header, or name your headings with --column id=HEADING --column amount=HEADING")
}

// scanForHeader returns nil if none of the first lines is a sufficient header.
func scanForHeader(text []byte, wanted map[string][]string, suffices func(*header) bool) (*csv.Reader, *header) {
	number, offset := 0, 0
	for line := range bytes.Lines(text) {
		for _, separator := range ",;\t|" {
			cells, _ := newRecords(line, separator).Read() // a blank line has no cells
			if h := newHeader(cells, wanted); suffices(h) {
				// Blank lines replace the title and the header, so that rows keep their line numbers.
				return newRecords(append(bytes.Repeat([]byte("\n"), number+1), text[offset+len(line):]...), separator), h
			}
		}
		if number, offset = number+1, offset+len(line); number == maxTitleLines {
			break
		}
	}
	return nil, nil
}

func newHeader(cells []string, wanted map[string][]string) *header {
	h := &header{columns: map[string]int{}}
	for _, cell := range cells {
		h.names = append(h.names, normalize(cell))
	}
	for role, names := range wanted {
		for _, name := range slices.Backward(names) {
			if i := slices.Index(h.names, name); i >= 0 {
				h.columns[role] = i
			}
		}
	}
	return h
}

func (h *header) check(named map[string]string) error {
	for role, heading := range named {
		if !h.has(role) {
			return fmt.Errorf("--column %s: the header has no heading %q", role, heading)
		}
	}
	for _, i := range h.columns {
		if slices.Contains(h.names[i+1:], h.names[i]) {
			return fmt.Errorf("two columns have the heading %q: rename one", h.names[i])
		}
	}
	return nil
}

func (h *header) has(role string) bool {
	_, ok := h.columns[role]
	return ok
}

// inMinor reports whether the heading says that amounts are in minor units.
func (h *header) inMinor() bool {
	name := h.names[h.columns[roleAmount]]
	return strings.HasSuffix(name, "minor") || strings.HasSuffix(name, "cents")
}

func (h *header) isRepeatedBy(cells []string) bool {
	return slices.EqualFunc(h.names, cells, func(name, cell string) bool { return name == normalize(cell) })
}

// cell returns a row's cell without padding, and without the marks that keep text from becoming
// a number or a formula in a spreadsheet. It returns "" if there is no such cell.
func (h *header) cell(cells []string, role string) string {
	i, ok := h.columns[role]
	if !ok || i >= len(cells) {
		return ""
	}
	return strings.TrimFunc(cells[i], func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune("'\"=\u200b\ufeff", r) })
}
