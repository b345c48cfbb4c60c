package languages

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/language"
)

// tagPattern admits a language with an optional script and region. Every browser accepts those.
var tagPattern = regexp.MustCompile(`^[a-z]{2,3}(-[A-Z][a-z]{3})?(-[A-Z]{2}|-\d{3})?$`)

// Tag returns the standard spelling of a file's language, such as pt-BR for pt_br.
func Tag(written string) (string, error) {
	tag, err := language.Parse(strings.TrimSpace(written))
	if base, _, _ := tag.Raw(); err != nil || base == (language.Base{}) || !tagPattern.MatchString(tag.String()) {
		return "", fmt.Errorf("%.40q is not a language tag such as pt, pt-BR or zh-Hant", written)
	}
	return tag.String(), nil
}

// Supplied holds a brand's files by tag, in the form of [File.Pack]. It may be nil.
type Supplied map[string][]byte

// Chain lists the files in which a text is looked up, in that order. The last one is the built-in
// English file, which has every text.
type Chain []*File

// For returns the chain of the first given language that has a file. A language such as pt-BR uses
// pt-BR and then pt. If it has neither, it uses another regional file in the same script. Files in
// the player's script come first, so zh-TW uses zh-Hant before zh.
func (s Supplied) For(wanted ...string) (chain Chain, err error) {
	builtIn := map[string]*File{english().Language: english(), indonesian().Language: indonesian()}
	known := slices.Concat(slices.Sorted(maps.Keys(s)), slices.Sorted(maps.Keys(builtIn)))
	var tags []string
	for _, written := range wanted {
		if tags = closest(written, known); len(tags) > 0 {
			break
		}
	}
	if !slices.Contains(tags, english().Language) {
		tags = append(tags, english().Language)
	}
	for _, tag := range tags {
		if packed := s[tag]; packed != nil {
			f, err := unpack(packed)
			if err != nil {
				return nil, err
			}
			chain = append(chain, f)
		}
		if f := builtIn[tag]; f != nil {
			chain = append(chain, f)
		}
	}
	return chain, nil
}

func closest(written string, known []string) (tags []string) {
	wanted, err := language.Parse(written)
	if err != nil || wanted.IsRoot() {
		return nil
	}
	base, _ := wanted.Base()
	script, _ := wanted.Script()
	_, _, region := wanted.Raw()
	general, inScript, inRegion := base.String(), "-"+script.String(), "-"+region.String()
	sameScript := func(tag string) bool { return writtenForm(tag) == writtenForm(written) }
	for _, tag := range []string{general + inScript + inRegion, general + inRegion, general + inScript, general} {
		if slices.Contains(known, tag) && sameScript(tag) {
			tags = append(tags, tag)
		}
	}
	if len(tags) == 0 {
		if i := slices.IndexFunc(known, sameScript); i >= 0 {
			tags = append(tags, known[i])
		}
	}
	if slices.Contains(known, general) && !sameScript(general) {
		tags = append(tags, general)
	}
	return tags
}

// Locale returns the tag under which x/text keeps a language's data. For Norwegian (no), that is nb.
func Locale(tag string) language.Tag { return (language.Default | language.CLDR).Make(tag) }

// writtenForm returns a tag's language and its likely script, such as zh-Hant for zh-TW.
func writtenForm(tag string) string {
	locale := Locale(tag)
	base, _ := locale.Base()
	script, _ := locale.Script()
	return base.String() + "-" + script.String()
}

// Translations returns the chain without the built-in English file, which the play page contains.
func (c Chain) Translations() []*File { return c[:len(c)-1] }

// Merged returns a complete file with the texts that players read.
func (c Chain) Merged() *File {
	merged := newFile(c[0].Language)
	for _, f := range slices.Backward(c) {
		for name, texts := range merged.sections() {
			maps.Copy(texts, f.sections()[name])
		}
	}
	return merged
}

// Untranslated returns the keys of the texts that players of another language read in English. It
// includes sentences that were copied from the English file, but not labels such as "Bonus".
func (c Chain) Untranslated() (keys []string) {
	isEnglish := func(f *File) bool { return strings.HasPrefix(f.Language+"-", english().Language+"-") }
	if isEnglish(c[0]) {
		return nil
	}
	translated := c[:slices.IndexFunc(c, isEnglish)].Merged().sections()
	for name, originals := range english().sections() {
		for key, original := range originals {
			const sentenceWords = 3
			text := translated[name][key]
			if text == nil || maps.Equal(text, original) && len(strings.Fields(placeholderPattern.ReplaceAllString(text[otherForm], ""))) >= sentenceWords {
				keys = append(keys, name+"."+key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}
