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
	"unicode/utf8"

	"github.com/edgereel/edgereel/internal/textfile"
)

// The roles of columns. A file needs an amount or both a debit and a credit, and either an id or a round and a type.
const (
	roleID       = "id"
	roleRound    = "round"
	roleType     = "type"
	roleAmount   = "amount"
	roleCurrency = "currency"
	roleTime     = "time"
	roleStatus   = "status"
	rolePlayer   = "player"
	roleDate     = "date"
	roleDebit    = "debit"
	roleCredit   = "credit"
)

// headings lists the usual normalized headings of each role. The provider's ids come first,
// because a casino's file often has its own ids too.
var headings = map[string][]string{
	roleID:       {"providertransactionid", "externaltransactionid", "externalid", "transactionid", "transaction", "txid", "reference", "id"},
	roleRound:    {"providerroundid", "providerbetref", "casinoround", "externalroundid", "roundid", "round"},
	roleType:     {"transactiontype", "type", "kind"},
	roleAmount:   {"cashamount", "amount", "amountminor", "amountcents"},
	roleCurrency: {"currency", "currencycode"},
	roleTime:     {"transactiondatetime", "time", "timeutc", "timestamp", "datetime", "createdat"},
	roleDate:     {"date"},
	roleStatus: {
		"status", "state", "result", "outcome", "success", "statuscode", "resultcode",
		"transactionstatus", "transactionstate", "transactionresult", "txstatus", "txnstatus", "bookingstatus",
	},
	rolePlayer: {"providerplayerid", "externalplayerid", "playerid", "player", "userid", "user"},
	roleDebit:  {"debit", "debitamount", "debitminor", "debitcents"},
	roleCredit: {"credit", "creditamount", "creditminor", "creditcents"},
}

// maxTitleLines limits the search for the header.
const maxTitleLines = 50

// header maps roles to columns.
type header struct {
	// titles are the headings as written, and names are normalized.
	titles, names []string
	columns       map[string]int
	// statuses has every column with a status, because any of them can say that a row has failed.
	statuses, ignored []int
}

// Column says how a column of the file was used.
type Column struct {
	Heading string `json:"heading"`
	Role    string `json:"role"` // as in --column; empty if the column was ignored
}

// windowsSigns are the euro sign, the no-break space and the pound sign as Excel on Windows saves them.
const windowsSigns = "\x80\xa0\xa3"

// normalize keeps only the letters and digits, in lower case. A byte that is not UTF-8 may be a
// letter, so it stays, and the text then matches no known word.
func normalize(text string) string {
	var kept strings.Builder
	for i, r := range text {
		mayBeLetter := r == utf8.RuneError && strings.IndexByte(windowsSigns, text[i]) < 0
		if unicode.IsLetter(r) || unicode.IsDigit(r) || mayBeLetter {
			kept.WriteRune(unicode.ToLower(r))
		}
	}
	return kept.String()
}

// findHeader returns the first line that has the required columns, and a reader of the lines after it.
func findHeader(text []byte, named map[string]string) (*csv.Reader, *header, error) {
	wanted := maps.Clone(headings)
	for role, heading := range named {
		if headings[role] == nil {
			return nil, nil, fmt.Errorf("--column %.20s: the role must be one of %s", role, strings.Join(slices.Sorted(maps.Keys(headings)), ", "))
		}
		if wanted[role] = nil; heading != "" {
			wanted[role] = []string{normalize(heading)}
		}
		for other, usual := range wanted {
			if _, chosen := named[other]; !chosen {
				wanted[other] = slices.DeleteFunc(slices.Clone(usual), func(name string) bool { return name == normalize(heading) })
			}
		}
	}
	if heading, chosen := named[roleTime]; chosen && heading == "" && named[roleDate] == "" {
		delete(wanted, roleDate)
	}
	if named[roleDebit]+named[roleCredit] != "" && named[roleAmount] == "" {
		delete(wanted, roleAmount)
	}
	if named[roleRound] != "" && named[roleID] == "" {
		delete(wanted, roleID)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, nil, errors.New("the file is empty")
	}
	records, h := scanForHeader(text, wanted, func(h *header) bool {
		return (h.has(roleAmount) || h.has(roleDebit) && h.has(roleCredit)) && (h.has(roleID) || h.has(roleRound) && h.has(roleType))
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
	for i, cell := range cells {
		h.titles, h.names = append(h.titles, cellAt(cells, i)), append(h.names, normalize(cell))
		if slices.Contains(wanted[roleStatus], h.names[i]) {
			h.statuses = append(h.statuses, i)
		}
	}
	for role, names := range wanted {
		for _, name := range slices.Backward(names) {
			if i := slices.Index(h.names, name); i >= 0 {
				h.columns[role] = i
			}
		}
	}
	if h.has(roleAmount) {
		delete(h.columns, roleDebit)
		delete(h.columns, roleCredit)
	}
	if !h.has(roleType) {
		delete(h.columns, roleRound)
	}
	for i := range cells {
		if h.roleOf(i) == "" {
			h.ignored = append(h.ignored, i)
		}
	}
	return h
}

func (h *header) roleOf(column int) string {
	if slices.Contains(h.statuses, column) {
		return roleStatus
	}
	for _, role := range slices.Sorted(maps.Keys(h.columns)) {
		if h.columns[role] == column {
			return role
		}
	}
	return ""
}

func (h *header) describe() (columns []Column) {
	for i, title := range h.titles {
		columns = append(columns, Column{strings.ToValidUTF8(title, string(utf8.RuneError)), h.roleOf(i)})
	}
	return columns
}

func (h *header) check(named map[string]string) error {
	for role, heading := range named {
		if heading != "" && !slices.Contains(h.names, normalize(heading)) {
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
func (h *header) inMinor(role string) bool {
	name := h.names[h.columns[role]]
	return strings.HasSuffix(name, "minor") || strings.HasSuffix(name, "cents")
}

func (h *header) isRepeatedBy(cells []string) bool {
	return slices.EqualFunc(h.names, cells, func(name, cell string) bool { return name == normalize(cell) })
}

// cell returns a row's cell without padding, and without the marks that keep text from becoming
// a number or a formula in a spreadsheet. It returns "" if there is no such cell.
func (h *header) cell(cells []string, role string) string {
	if i, ok := h.columns[role]; ok {
		return cellAt(cells, i)
	}
	return ""
}

func cellAt(cells []string, i int) string {
	if i >= len(cells) {
		return ""
	}
	return strings.TrimFunc(cells[i], func(r rune) bool {
		return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || strings.ContainsRune(`'"=`, r)
	})
}

// checkText fails if a row's cell in one of the roles is not UTF-8.
func (h *header) checkText(cells []string, roles ...string) error {
	for _, role := range roles {
		if i, ok := h.columns[role]; ok {
			if err := h.checkCell(cells, i); err != nil {
				return err
			}
		}
	}
	return nil
}

func (h *header) checkCell(cells []string, i int) error {
	if i >= len(cells) || utf8.ValidString(cells[i]) {
		return nil
	}
	return fmt.Errorf(`%.64q in the column %q: %w ("CSV UTF-8" in Excel)`, cells[i], h.titles[i], textfile.ErrNotUTF8)
}

func isNotASCII(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}
