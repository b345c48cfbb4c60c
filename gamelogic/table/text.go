package table

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// sheet parses the rows of a lookup table: ID, weight and payout. It tolerates what
// spreadsheet exports add, such as other separators, quoted cells, empty rows and
// columns, a title and a header.
type sheet struct {
	// separator is detected from the first data row, and is empty until then.
	separator string
	// order holds the column indexes of the ID, weight and payout.
	order [3]int
}

// columnNames lists the accepted header names of each column.
var columnNames = [3][]string{
	{"id", "sim", "simulation", "book"}, {"weight", "weights", "probability"}, {"payout", "payoutmultiplier", "payout multiplier", "payout_multiplier"},
}

// row returns the ID, weight and payout cells of a line, or no cells if the line is
// not a data row. ok is false if the line has the wrong number of cells.
func (s *sheet) row(line string) (cells []string, ok bool) {
	separator := s.separator
	if separator == "" {
		separator = separatorOf(line)
	}
	cells = strings.Split(line, separator)
	for i, c := range cells {
		cells[i] = strings.TrimSpace(strings.Trim(strings.TrimSpace(c), `"`))
	}
	for len(cells) > 0 && cells[len(cells)-1] == "" {
		cells = cells[:len(cells)-1]
	}
	for len(cells) > len(s.order) && cells[0] == "" {
		cells = cells[1:]
	}
	if len(cells) == 0 {
		return nil, true
	}
	if s.separator == "" {
		if isHeading(cells) {
			s.header(cells)
			return nil, true
		}
		s.separator = separator
	}
	if len(cells) != len(s.order) {
		return cells, false
	}
	if s.order == ([3]int{}) {
		return cells, true
	}
	return []string{cells[s.order[0]], cells[s.order[1]], cells[s.order[2]]}, true
}

// isHeading reports whether cells are a title or header rather than a data row.
func isHeading(cells []string) bool {
	number := func(c string) bool { _, err := whole(c); return err == nil }
	return len(cells) == 1 || !number(cells[0]) && (len(cells) != 3 || !slices.ContainsFunc(cells, number))
}

// anyLine is like bufio.ScanLines, but accepts LF, CRLF and CR line endings.
func anyLine(data []byte, atEOF bool) (advance int, line []byte, err error) {
	i := bytes.IndexAny(data, "\r\n")
	switch {
	case i < 0 && atEOF && len(data) > 0:
		return len(data), data, nil
	case i < 0 || data[i] == '\r' && i+1 == len(data) && !atEOF:
		return 0, nil, nil // request more data
	case data[i] == '\r' && i+1 < len(data) && data[i+1] == '\n':
		return i + 2, data[:i], nil
	}
	return i + 1, data[:i], nil
}

func separatorOf(line string) string {
	for _, separator := range []string{"\t", ";"} {
		if strings.Contains(line, separator) {
			return separator
		}
	}
	return ","
}

// header sets the column order if the line names all three columns.
func (s *sheet) header(cells []string) {
	var order [3]int
	for column, names := range columnNames {
		at := slices.IndexFunc(cells, func(c string) bool { return slices.Contains(names, strings.ToLower(c)) })
		if at < 0 || at >= len(order) {
			return
		}
		order[column] = at
	}
	s.order = order
}

var exponentForm = regexp.MustCompile(`^\d(\.\d{1,20})?e\+?\d\d?$`)

// whole parses an unsigned integer. It accepts 7.0 and 7,00, which spreadsheets write
// for 7. It rejects 7,000 and 7.000, which could mean seven thousand. It accepts
// Python's 1.5e+16, but not 1.5E+16, which is how a spreadsheet writes a number whose
// last digits it has dropped.
func whole(cell string) (uint64, error) {
	if strings.Contains(cell, "e") && exponentForm.MatchString(cell) {
		if v, ok := new(big.Rat).SetString(cell); ok && v.IsInt() {
			cell = v.Num().String()
		}
	}
	if at := strings.IndexAny(cell, ".,"); at > 0 && (cell[at+1:] == "0" || cell[at+1:] == "00") {
		cell = cell[:at]
	}
	return strconv.ParseUint(cell, 10, 64)
}

// lineOf returns the line number of a JSON error. It uses the last non-space character
// before the error, because the decoder notices a trailing comma only at the next
// token.
func lineOf(text []byte, decoder *json.Decoder, err error) int {
	offset := decoder.InputOffset()
	var syntax *json.SyntaxError
	var kind *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		offset = syntax.Offset - 1
	case errors.As(err, &kind):
		offset = kind.Offset + int64(len(text)-len(bytes.TrimLeft(text, " \t\r\n"))) // it counts from the value's start
	case errors.Is(err, io.ErrUnexpectedEOF):
		offset = int64(len(text))
	}
	before := bytes.TrimSpace(text[:min(max(offset, 0), int64(len(text)))])
	return 1 + bytes.Count(text[:bytes.Index(text, before)+len(before)], []byte("\n"))
}
