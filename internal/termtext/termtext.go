// Package termtext prepares untrusted text for a terminal or a shell.
package termtext

import (
	"regexp"
	"strconv"
	"strings"
)

// Line escapes line breaks, control characters and invisible formatting characters.
func Line(text string) string {
	var b strings.Builder
	for _, r := range text {
		if strconv.IsGraphic(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

var plainWord = regexp.MustCompile(`^[\w@./-][\w@./,:=-]*$`)

// ShellWord quotes text, if necessary, so that a POSIX shell reads it as one argument.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
