package languages

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/feature/plural"
)

const (
	maxCharacters = 1000
	// maxListed limits the faults and the unknown keys in one message.
	maxListed = 10
	// countPlaceholder selects a text's plural form.
	countPlaceholder = "{count}"
)

var (
	placeholderPattern = regexp.MustCompile(`\{\w+\}`)
	pluralForms        = []string{"zero", "one", "two", "few", "many", otherForm}
	pluralNames        = map[plural.Form]string{plural.Zero: "zero", plural.One: "one", plural.Two: "two", plural.Few: "few", plural.Many: "many"}
)

// Parse reads and checks a file. It leaves out empty texts, which translation tools write for
// untranslated ones. It also leaves out unknown keys, which may be from another release, and
// returns a warning about them.
func Parse(text string) (f *File, warnings []string, err error) {
	members, err := readObject(strings.NewReader(text))
	if err != nil {
		return nil, nil, err
	}
	written, _ := members["language"].(string)
	tag, err := Tag(written)
	if err != nil {
		return nil, nil, fmt.Errorf(`key "language": %w`, err)
	}
	delete(members, "language")
	c := checker{file: newFile(tag)}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		c.addSection(name, members[name])
	}
	switch {
	case len(c.faults) > 0:
		return nil, nil, errors.New(shortList(c.faults, "; "))
	case c.texts == 0:
		return nil, nil, errors.New("the file has no known text under page, errors or jackpot: start from the output of `edgereel operator show --language TAG`")
	case tag == english().Language && c.reworded > english().count()*3/4:
		// Such a file would at once replace the texts of all players who read English.
		return nil, nil, errors.New(`the file looks like a translation, but its key "language" is still en: set it to the translation's tag`)
	case len(c.unknown) > 0:
		warnings = []string{"these keys are unknown, and were ignored: " + shortList(c.unknown, ", ")}
	}
	return c.file, warnings, nil
}

func (f *File) count() int { return len(f.Page) + len(f.Errors) + len(f.Jackpot) }

// checker compares a file's texts with the English ones, and collects the valid ones.
type checker struct {
	file            *File
	faults, unknown []string
	texts, reworded int
}

func (c *checker) addSection(name string, value any) {
	originals := english().sections()[name]
	members, isObject := value.(map[string]any)
	switch {
	case originals == nil:
		c.unknown = append(c.unknown, fmt.Sprintf("%.40q", name))
		return
	case !isObject:
		c.faults = append(c.faults, name+" must be an object")
	}
	for _, key := range slices.Sorted(maps.Keys(members)) {
		original := originals[key]
		if original == nil {
			c.unknown = append(c.unknown, fmt.Sprintf("%.40q", name+"."+key))
		} else if text, err := checkText(c.file.Language, members[key], original[otherForm]); err != nil {
			c.faults = append(c.faults, fmt.Sprintf("%s.%s %s", name, key, err))
		} else if len(text) > 0 {
			c.file.sections()[name][key] = text
			if c.texts++; !maps.Equal(text, original) {
				c.reworded++
			}
		}
	}
}

// checkText returns the forms of a text that are not empty.
func checkText(tag string, value any, original string) (Text, error) {
	forms, isPlural := value.(map[string]any)
	if !isPlural {
		forms = map[string]any{otherForm: value}
	} else if !strings.Contains(original, countPlaceholder) {
		return nil, errors.New("must be a string, because only a text with {count} has plural forms")
	}
	text := Text{}
	for _, name := range slices.Sorted(maps.Keys(forms)) {
		form, isString := forms[name].(string)
		switch {
		case !slices.Contains(pluralForms, name):
			return nil, fmt.Errorf("has the plural form %.20q: use %s", name, strings.Join(pluralForms, ", "))
		case !isString && forms[name] != nil:
			return nil, errors.New("must be a string")
		case IsBlank(form):
			continue
		}
		if err := checkForm(form, original, name != otherForm); err != nil {
			return nil, err
		}
		if name != otherForm && !strings.Contains(form, countPlaceholder) {
			if counts := countsOf(tag, name); len(counts) > 1 {
				return nil, fmt.Errorf("needs {count} in the plural form %q, which is used for %d and %d", name, counts[0], counts[1])
			}
		}
		text[name] = form
	}
	if len(text) > 0 && text[otherForm] == "" {
		return nil, errors.New(`needs the plural form "other"`)
	}
	return text, nil
}

// HasControl reports whether a text for players has a line break or another control character. That
// includes the bidirectional overrides, which could reverse the digits of an amount.
func HasControl(text string) bool {
	return strings.ContainsFunc(text, unicode.IsControl) || strings.ContainsAny(text, "\u2028\u2029\u202d\u202e")
}

// IsBlank reports whether a text has only spaces and invisible characters, such as a zero-width space.
func IsBlank(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool {
		return !unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
	})
}

// countsOf returns the positive counts that select a plural form. The rules repeat after 100.
func countsOf(tag, form string) (counts []int) {
	const highest = 200
	locale := Locale(tag)
	for n := 1; n <= highest; n++ {
		if pluralNames[plural.Cardinal.MatchPlural(locale, n, 0, 0, 0, 0)] == form {
			counts = append(counts, n)
		}
	}
	return counts
}

// checkForm lets a form such as "one" spell its number out.
func checkForm(form, original string, countIsOptional bool) error {
	got, want := placeholders(form), placeholders(original)
	if countIsOptional && !slices.Contains(got, countPlaceholder) {
		want = slices.DeleteFunc(want, func(p string) bool { return p == countPlaceholder })
	}
	switch {
	case utf8.RuneCountInString(form) > maxCharacters:
		return fmt.Errorf("is longer than %d characters", maxCharacters)
	case HasControl(form):
		return errors.New("has a line break or another control character")
	case strings.ContainsRune(form, utf8.RuneError):
		return errors.New("has a character that was lost in a conversion: save the original as UTF-8")
	case !slices.Equal(got, want):
		return fmt.Errorf("has %.80s, but must have %s", describe(got), describe(want))
	case strings.ContainsAny(placeholderPattern.ReplaceAllString(form, ""), "{}"):
		return errors.New("has a brace that is not part of a placeholder")
	}
	return nil
}

func placeholders(form string) []string {
	return slices.Sorted(slices.Values(placeholderPattern.FindAllString(form, -1)))
}

func describe(placeholders []string) string {
	if len(placeholders) == 0 {
		return "no placeholder"
	}
	return strings.Join(placeholders, " ")
}

func shortList(items []string, separator string) string {
	if len(items) > maxListed {
		items = append(items[:maxListed:maxListed], fmt.Sprintf("and %d more", len(items)-maxListed))
	}
	return strings.Join(items, separator)
}
