package yamledit

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

var (
	unknownKey = regexp.MustCompile(`field (.*) not found in type .*`)
	wrongShape = regexp.MustCompile(`cannot unmarshal .*`)
	jsonStart  = regexp.MustCompile(`^(\s|#.*\n)*[{\[]`)
)

// Decode reads one document and refuses unknown keys. Its errors name likely mistakes, and where to find an example.
func Decode(text []byte, into any, example string) error {
	err := UnmarshalStrict(text, into)
	if wrong, ok := errors.AsType[*yaml.TypeError](err); ok {
		message := unknownKey.ReplaceAllString(wrong.Errors[0], `unknown key "$1"`)
		return errors.New(wrongShape.ReplaceAllString(message, "the value has the wrong form: see the example in "+example) + likelyCause(text))
	}
	switch {
	case errors.Is(err, io.EOF):
		return errors.New("the file is empty")
	case err != nil:
		return errors.New(strings.TrimPrefix(err.Error(), "yaml: ") + likelyCause(text))
	case !HasOneDocument(text):
		return errors.New("the file has more than one document")
	}
	return nil
}

// likelyCause names a common mistake in a file that could not be parsed, or returns "".
func likelyCause(text []byte) string {
	isJSON := jsonStart.Match(text) // JSON may be indented with tabs
	for i, line := range strings.Split(string(text), "\n") {
		switch line = strings.TrimLeft(line, " "); {
		case strings.HasPrefix(line, "#"):
		case strings.HasPrefix(line, "```"):
			return fmt.Sprintf(" (line %d is a Markdown fence: remove it)", i+1)
		case strings.HasPrefix(strings.TrimSpace(line), "//"):
			return fmt.Sprintf(" (line %d starts with //: use # for comments)", i+1)
		case strings.HasPrefix(line, "\t") && !isJSON:
			return fmt.Sprintf(" (line %d is indented with a tab: use spaces)", i+1)
		case strings.Contains(line, "\u00a0"):
			return fmt.Sprintf(" (line %d has a non-breaking space: use an ordinary one)", i+1)
		}
	}
	return ""
}
