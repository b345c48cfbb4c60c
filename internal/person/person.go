// Package person compares the free-text names of approvers. It depends on Unicode tables,
// which differ between builds, so a replicated state machine must not use it.
package person

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// lookAlikes maps Cyrillic and Greek letters to the Latin letters that they resemble.
var lookAlikes = func() map[rune]rune {
	latin := map[rune]rune{}
	for _, row := range [][2]string{
		{"АВЕЅІЈКМНОРСТУХаеѕіјорсухԁһԛԝ", "ABESIJKMHOPCTYXaesijopcyxdhqw"},
		{"ΑΒΕΖΗΙΚΜΝΟΡΤΥΧαικνορυχ", "ABEZHIKMNOPTYXaikvopux"},
	} {
		for i, r := range []rune(row[0]) {
			latin[r] = rune(row[1][i])
		}
	}
	return latin
}()

// Same reports whether two names differ only in white space, invisible characters, case,
// Unicode form or look-alike letters.
func Same(a, b string) bool {
	a, b = visible(a), visible(b)
	return strings.EqualFold(a, b) || strings.EqualFold(asLatin(a), asLatin(b))
}

// Blank reports whether a name has no visible character.
func Blank(name string) bool { return visible(name) == "" }

// Invisible reports whether r renders as nothing. This includes some characters that
// Unicode considers printable: variation selectors, fillers and the Braille blank.
func Invisible(r rune) bool {
	return !unicode.IsPrint(r) || unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point) || r == '\u2800'
}

// Tidy normalises a name to single spaces and Unicode NFC.
func Tidy(name string) string { return norm.NFC.String(strings.Join(strings.Fields(name), " ")) }

func visible(name string) string {
	return strings.Map(func(r rune) rune {
		if r == ' ' || Invisible(r) {
			return -1
		}
		return r
	}, norm.NFKD.String(name))
}

func asLatin(name string) string {
	return strings.Map(func(r rune) rune {
		if latin, ok := lookAlikes[r]; ok {
			return latin
		}
		return r
	}, name)
}
