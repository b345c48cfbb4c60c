package arch

import (
	"regexp"
	"strings"
	"testing"
)

// handlesEncoding matches a byte order mark in a literal, and the packages that decode or guess
// encodings of Unicode.
var handlesEncoding = regexp.MustCompile(`(?i)\\ufeff|0xfeff\b|\\xef\\xbb|\\xff\\xfe|\\xfe\\xff|0xef, 0xbb|\{0xff, 0xfe\}|\{0xfe, 0xff\}|` +
	`"golang\.org/x/text/encoding/(unicode|htmlindex|ianaindex)|"golang\.org/x/net/html/charset"|"unicode/utf16"|Windows1252\.NewDecoder`)

func TestText_IsDecodedInOnePackage(t *testing.T) {
	for path, content := range committedFiles(t) {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasPrefix(path, "internal/textfile/") {
			continue
		}
		if found := handlesEncoding.Find(content); found != nil {
			t.Errorf("%s has %s: read text with internal/textfile", path, found)
		}
	}
}

func TestText_FindsPlanted(t *testing.T) {
	for source, want := range map[string]bool{
		`strings.TrimPrefix(text, "\uFEFF")`:          true,
		`[]byte("\xef\xbb\xbf")`:                      true,
		`[]byte{0xFF, 0xFE}`:                          true,
		`import "golang.org/x/text/encoding/unicode"`: true,
		`import "golang.org/x/net/html/charset"`:      true,
		`import "golang.org/x/text/unicode/norm"`:     false,
	} {
		if got := handlesEncoding.MatchString(source); got != want {
			t.Errorf("%s: got %t", source, got)
		}
	}
}
