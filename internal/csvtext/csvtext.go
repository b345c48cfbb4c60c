// Package csvtext writes CSV files in which users' text stays text in a spreadsheet.
package csvtext

import (
	"bufio"
	"io"
	"regexp"
	"strings"
)

// In many locales a spreadsheet splits lines at semicolons, whatever the quotes say, so a
// cell can also begin in the middle of a field. The console has the same rule in
// web/src/console/reports/columns.ts, and testdata/cells.json tests both.
var (
	formulaAtStart = regexp.MustCompile(`^[ "]*[-=+@'＝＋－＠\t\r\n]`)
	formulaWithin  = regexp.MustCompile(`([;\t\r\n])([ "]*[-=+@'＝＋－＠])`)
)

// Escape inserts an apostrophe wherever a spreadsheet could take text for a formula. Distinct
// texts stay distinct: to get the text back, remove one apostrophe at the start and one after
// each semicolon, tab, carriage return and line feed.
func Escape(text string) string {
	escaped := formulaWithin.ReplaceAllString(text, "$1'$2")
	if formulaAtStart.MatchString(text) {
		return "'" + escaped
	}
	return escaped
}

var apostrophe = regexp.MustCompile(`(^|[;\t\r\n])'`)

// Unescape reverses Escape.
func Unescape(text string) string { return apostrophe.ReplaceAllString(text, "$1") }

// Writer writes rows as RFC 4180 describes, with line feeds. Unlike encoding/csv, it also
// quotes semicolons and tabs, which spreadsheets take for separators.
type Writer struct{ out *bufio.Writer }

// NewWriter returns a buffered Writer.
func NewWriter(out io.Writer) Writer { return Writer{bufio.NewWriter(out)} }

// Write writes one row. The caller must have passed users' text through [Escape].
func (w Writer) Write(row []string) error {
	fields := make([]string, len(row))
	for i, field := range row {
		if strings.ContainsAny(field, ",;\"\t\r\n") || strings.HasPrefix(field, " ") {
			field = `"` + strings.ReplaceAll(field, `"`, `""`) + `"`
		}
		fields[i] = field
	}
	_, err := w.out.WriteString(strings.Join(fields, ",") + "\n")
	return err
}

// WriteAll writes the rows and flushes them.
func (w Writer) WriteAll(rows [][]string) error {
	for _, row := range rows {
		if err := w.Write(row); err != nil {
			return err
		}
	}
	return w.Flush()
}

// Flush writes any buffered rows.
func (w Writer) Flush() error { return w.out.Flush() }
