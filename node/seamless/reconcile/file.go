// Package reconcile compares a seamless operator's transaction file with the ledger, and reads
// the payments that a restore has undone.
package reconcile

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/csvtext"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/node/seamless/walletcheck"
	"github.com/edgereel/edgereel/wallet"
)

const maxFileBytes = 1 << 30

// Format holds what a file cannot say about itself. The zero value suits most files.
type Format struct {
	// Columns maps a role, such as "amount", to the heading of its column, or to "" if it has none.
	Columns map[string]string
	// DecimalMark is "." or ",". By default, the file's amounts show which it is.
	DecimalMark string
	// DateOrder is "dmy" or "mdy". By default, the file's dates show which it is.
	DateOrder string
	// Booked and NotBooked explain statuses.
	Booked, NotBooked []string
	// Zone is the time zone of times that have none. The default is UTC.
	Zone *time.Location
	// SkipForeign skips the rows whose id is not Edgereel's, instead of failing.
	SkipForeign bool
}

// File is a casino's list of the transactions that it has booked.
type File struct {
	Rows    []Row
	Skipped Skipped
	Columns []Column

	// named is Format.Columns. The other roles were guessed from the headings.
	named map[string]string
	// unread explains the guessed columns that are ignored.
	unread []string
	// unreadablePlayer is the error if a guessed column turns out to hold the players' ids.
	unreadablePlayer error
	// betSide is the role of the column with the bets, if the file has debits and credits.
	betSide string
	// ownRounds is set only if foreign rows are skipped.
	ownRounds map[string]bool
}

func (f *File) hasColumn(role string) bool {
	return slices.ContainsFunc(f.Columns, func(c Column) bool { return c.Role == role })
}

func (f *File) isGuessed(role string) bool {
	_, named := f.named[role]
	return !named
}

// ignoreColumn drops a guess that the column's values do not support.
func (f *File) ignoreColumn(i int, why string) {
	f.Columns[i].Role = ""
	f.unread = append(f.unread, fmt.Sprintf("The column %q was ignored, because %s.", f.Columns[i].Heading, why))
}

func (f *File) ignoreRoles(why string, roles ...string) {
	for i, c := range f.Columns {
		if slices.Contains(roles, c.Role) {
			f.ignoreColumn(i, why)
		}
	}
}

// Skipped counts the rows that are not compared.
type Skipped struct {
	Test     int `json:"test"`     // made by operator test-wallet
	Declined int `json:"declined"` // with a status such as failed
	Foreign  int `json:"foreign"`  // without an id of Edgereel's, if --skip-foreign was passed
}

// Row is one transaction of a file.
type Row struct {
	wallet.ItemID
	Line int
	// Currency and Player are empty and TimeMS is 0 if the file does not have them.
	Currency, Player string
	TimeMS           int64

	// amount has no sign, and is multiplied by ten to the power. It is in major units unless inMinor is true.
	amount  string
	power   int
	inMinor bool
	// scientific is true if the amount was written with an exponent. decimals is the place of its
	// last written digit, such as 8 for 1.01E-06 and -5 for 1.23E+07.
	scientific bool
	decimals   int
}

// ReadFile reads CSV text with the separators and number formats that spreadsheets save. Only the
// cells that it uses must be UTF-8.
func ReadFile(in io.Reader, format Format) (*File, error) {
	text, err := readText(in, maxFileBytes, "export a shorter period")
	if err != nil {
		return nil, err
	}
	records, header, err := findHeader(text, format.Columns)
	if err != nil {
		if slices.ContainsFunc(slices.Collect(maps.Values(format.Columns)), isNotASCII) {
			err = cmp.Or(textfile.Check(text), err) // such a heading is not found in another encoding
		}
		return nil, err
	}
	file := &File{Columns: header.describe(), named: format.Columns}
	if err := file.ignoreFalseStatuses(text, header, format); err != nil {
		return nil, err
	}
	if format.SkipForeign {
		if file.ownRounds, err = findOwnRounds(text, format); err != nil {
			return nil, err
		}
	}
	var amounts, times []string
	for {
		cells, err := records.Read()
		if errors.Is(err, io.EOF) {
			return file, cmp.Or(setAmounts(file.Rows, amounts, format.DecimalMark), file.setTimes(times, format))
		} else if err != nil {
			return nil, err
		}
		line, _ := records.FieldPos(0)
		row, err := file.readRow(header, cells, format)
		var amount string
		if row != nil && err == nil {
			amount, err = file.readAmount(header, cells, row)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		if row != nil {
			if err := header.checkText(cells, rolePlayer); err != nil && file.unreadablePlayer == nil {
				file.unreadablePlayer = fmt.Errorf("line %d: %w", line, mayIgnore(err, rolePlayer))
			}
			row.Line = line
			file.Rows, amounts, times = append(file.Rows, *row), append(amounts, strings.Clone(amount)), append(times, header.writtenTime(cells))
		}
	}
}

// readText returns a file's text with line feeds. Its cells may have bytes that are not UTF-8.
// ifTooLarge says what to do about a file that exceeds the limit.
func readText(in io.Reader, limitBytes int64, ifTooLarge string) ([]byte, error) {
	raw, err := bounded.Read(in, limitBytes)
	begins := func(magic string) bool { return bytes.HasPrefix(raw, []byte(magic)) }
	switch {
	case errors.Is(err, bounded.ErrTooLarge):
		return nil, fmt.Errorf("%w: %s", err, ifTooLarge)
	case err != nil:
		return nil, err
	case begins("PK\x03\x04"), begins("\xd0\xcf\x11\xe0"), begins("\x1f\x8b"):
		return nil, errors.New("the file is a workbook or an archive: unpack it, or save it as CSV")
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, err
	}
	text = bytes.TrimSuffix(text, []byte("\x1a")) // the end-of-file mark of DOS
	if !bytes.Contains(text, []byte("\n")) {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text, nil
}

func newRecords(text []byte, separator rune) *csv.Reader {
	records := csv.NewReader(bytes.NewReader(text))
	records.Comma, records.FieldsPerRecord, records.LazyQuotes, records.TrimLeadingSpace = separator, -1, true, separator != '\t'
	return records
}

var (
	roundID   = regexp.MustCompile(`(?i)[0-9a-f]{32}`)
	rowNumber = regexp.MustCompile(`^#\d+$`)
	// footer matches the start of a line that sums or describes the rows.
	footer = regexp.MustCompile(`(?i)^(#|(grand |sub)?totals?\b|sum\b|summe\b|source\b|notes?\b|exported\b|generated\b|\(?\d+ rows?\b|[-=+ ]+$)`)

	kindsByType = map[string]string{
		"bet": "bet", "withdraw": "bet", "debit": "bet", "stake": "bet", "promowithdraw": "bet",
		"win": "win", "deposit": "win", "credit": "win", "payout": "win", "promodeposit": "win",
		"cancel": "cancel", "rollback": "cancel", "refund": "cancel", "promocancel": "cancel",
	}
)

// itemID reads a row's id. It falls back to the round and the type, because the id column may
// have the casino's own ids.
func (h *header) itemID(cells []string) (wallet.ItemID, error) {
	id, err := wallet.ParseItemID(strings.ToLower(h.cell(cells, roleID)))
	if err == nil {
		return id, nil
	}
	round, kind := h.cell(cells, roleRound), h.cell(cells, roleType)
	if h.has(roleID) && (!h.has(roleType) || !roundID.MatchString(round)) {
		return id, err
	}
	return wallet.ParseItemID(strings.ToLower(round + "-" + cmp.Or(kindsByType[normalize(kind)], kind)))
}

// readRow returns nil for a line that is no booked transaction of Edgereel's.
func (f *File) readRow(h *header, cells []string, format Format) (*Row, error) {
	if slices.ContainsFunc(cells, func(c string) bool { return strings.Contains(c, "\n") && roundID.MatchString(c) }) {
		return nil, errors.New("a quotation mark is not closed")
	}
	text := strings.TrimSpace(strings.Join(cells, " "))
	id, err := h.itemID(cells)
	var unreadableID error
	if err != nil && (!format.SkipForeign || roundID.MatchString(h.cell(cells, roleID)+" "+h.cell(cells, roleRound))) {
		unreadableID = h.checkText(cells, roleID, roleRound, roleType)
	}
	switch {
	case text == "", strings.HasPrefix(text, "# "), err != nil && (text[0] == '#' && !rowNumber.MatchString(cells[0]) || h.isRepeatedBy(cells) || footer.MatchString(text) && !roundID.MatchString(text)):
	case unreadableID != nil:
		return nil, unreadableID
	case format.SkipForeign && (err != nil || !f.ownRounds[id.Bet.String()]):
		return nil, f.skipForeign(h, cells, format)
	case err != nil:
		return nil, fmt.Errorf("%w; if another column has Edgereel's ids, pass --column id=HEADING, and to skip other providers' rows, --skip-foreign", err)
	case strings.TrimSpace(strings.Join(cells[min(len(cells), len(h.names)):], "")) != "":
		return nil, errors.New("it has more cells than the header: put quotes around amounts and text that contain the separator")
	case walletcheck.IsTestRound(id.Bet):
		f.Skipped.Test++
	default:
		if booked, err := format.isBooked(h, cells); err != nil {
			return nil, err
		} else if booked {
			if err := h.checkText(cells, roleAmount, roleDebit, roleCredit, roleCurrency); err != nil {
				return nil, err
			}
			for _, role := range []string{rolePlayer, roleTime, roleDate} {
				mayBeIgnored := role == rolePlayer && f.isGuessed(role)
				if err := h.checkText(cells, role); err != nil && !mayBeIgnored {
					return nil, mayIgnore(err, role)
				}
			}
			currency := strings.Clone(strings.ToUpper(h.cell(cells, roleCurrency)))
			return &Row{ItemID: id, Currency: currency, Player: h.player(cells)}, checkType(id, h.cell(cells, roleType))
		}
		f.Skipped.Declined++
	}
	return nil, nil
}

func mayIgnore(unreadable error, role string) error {
	return fmt.Errorf("%w, or pass --column %s= to ignore the column", unreadable, role)
}

// checkType fails if a row's type contradicts its id, as in a rollback under the id of a win.
func checkType(id wallet.ItemID, written string) error {
	switch word := normalize(written); {
	case kindsByType[word] == "", kindsByType[word] == id.Kind.String():
	case word == "debit", word == "credit": // they may be from the casino's side
	case id.Kind == wallet.ItemCancel && kindsByType[word] == "win", id.Kind == wallet.ItemWin && word == "refund":
	default:
		return fmt.Errorf("the type %q contradicts the id %s: pass --column id= to go by the round and the type, or --column type= to go by the id", written, id)
	}
	return nil
}

// player keeps the quotes and equals signs that can be part of an id. It shortens text that is too
// long for one.
func (h *header) player(cells []string) string {
	i, ok := h.columns[rolePlayer]
	if !ok || i >= len(cells) {
		return ""
	}
	text := strings.TrimSpace(cells[i])
	if quoted, isFormula := strings.CutPrefix(text, `="`); isFormula {
		text = strings.TrimSuffix(quoted, `"`)
	}
	return fmt.Sprintf("%.64s", strings.ToValidUTF8(csvtext.Unescape(text), "\uFFFD"))
}
