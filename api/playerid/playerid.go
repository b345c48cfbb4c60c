// Package playerid recognizes player IDs that a spreadsheet or careless copying has changed, and
// limits how many IDs are checked at once.
package playerid

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"
)

// exactDigits is the precision of a spreadsheet's numbers.
const exactDigits = 15

var (
	wholeNumber = regexp.MustCompile(`^\+?0*(\d+)(?:\.0+)?$`)
	grouped     = regexp.MustCompile(`^\d{1,3}([. ']\d{3})+$`)

	// plainLetters replaces the letters that Unicode does not decompose.
	plainLetters = strings.NewReplacer("ß", "ss", "ø", "o", "ł", "l", "đ", "d", "æ", "ae", "œ", "oe")
	separators   = strings.NewReplacer(".", "", " ", "", "'", "")
)

// fold returns an ID without its case, accents, invisible characters and number format.
func fold(id string) string {
	// This undoes the reading of UTF-8 as Windows-1252.
	if raw, err := charmap.Windows1252.NewEncoder().String(id); err == nil && utf8.ValidString(raw) {
		id = raw
	}
	id = plainLetters.Replace(strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Mn, unicode.Cf) {
			return -1
		}
		return unicode.ToLower(unicode.ToUpper(r))
	}, norm.NFKD.String(id)))
	id = strings.TrimPrefix(strings.TrimSpace(id), "'")
	if grouped.MatchString(id) {
		id = separators.Replace(id)
	}
	if number := wholeNumber.FindStringSubmatch(id); number != nil {
		return number[1]
	}
	return id
}

// Readings returns the forms under which to look for an ID that someone has entered. It resembles
// a true ID if one of them is among that ID's [Forms]. An ID that is copied from a message often
// gains or loses the punctuation around it.
func Readings(id string) []string {
	folded := fold(id)
	bare := fold(strings.TrimFunc(folded, isSurrounding))
	if bare == "" || bare == folded {
		return []string{folded}
	}
	return []string{folded, bare}
}

func isSurrounding(r rune) bool {
	return unicode.IsPunct(r) || unicode.IsSpace(r) || strings.ContainsRune("<>`", r)
}

// Forms returns the [Readings] of a true ID, and what a spreadsheet may make of it.
func Forms(id string) []string {
	forms := Readings(id)
	folded := forms[0]
	if len(folded) > exactDigits && wholeNumber.MatchString(folded) {
		// Some spreadsheets drop the further digits, and others round them.
		zeros := strings.Repeat("0", len(folded)-exactDigits)
		forms = append(forms, folded[:exactDigits]+zeros)
		if kept, err := strconv.ParseUint(folded[:exactDigits], 10, 64); err == nil && folded[exactDigits] >= '5' {
			forms = append(forms, strconv.FormatUint(kept+1, 10)+zeros)
		}
	}
	if ascii := strings.Map(asASCII, id); ascii != id {
		forms = append(forms, fold(ascii))
	}
	return slices.Compact(forms)
}

func asASCII(r rune) rune {
	if r > unicode.MaxASCII {
		return '?'
	}
	return r
}
