// Package languages reads and checks language files, and finds the texts for a player's language.
// A file has the texts of the play page, its error messages and the terms of jackpots.
// docs/reference/brands.md#languages describes the format.
package languages

import (
	"bytes"
	"compress/flate"
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"sync"
)

var (
	//go:embed en.json
	englishJSON []byte
	//go:embed id.json
	indonesianJSON []byte

	english    = builtIn(englishJSON)
	indonesian = builtIn(indonesianJSON)
)

// File holds the texts of one language. It may lack any of them.
type File struct {
	Language string `json:"language"`
	Page     Texts  `json:"page,omitempty"`
	Errors   Texts  `json:"errors,omitempty"`
	Jackpot  Texts  `json:"jackpot,omitempty"`
}

// Texts is one section of a file, by key.
type Texts map[string]Text

// Text has a form for each plural category. Most texts have only the form "other", and are
// written as a string.
type Text map[string]string

const otherForm = "other"

// MarshalJSON writes a text with one form as a string.
func (t Text) MarshalJSON() ([]byte, error) {
	if len(t) == 1 {
		return encode(t[otherForm], ""), nil
	}
	return encode(map[string]string(t), ""), nil
}

// UnmarshalJSON reads a string or an object of plural forms.
func (t *Text) UnmarshalJSON(b []byte) error {
	var only string
	if json.Unmarshal(b, &only) == nil {
		*t = Text{otherForm: only}
		return nil
	}
	return json.Unmarshal(b, (*map[string]string)(t))
}

func newFile(tag string) *File {
	return &File{Language: tag, Page: Texts{}, Errors: Texts{}, Jackpot: Texts{}}
}

func (f *File) sections() map[string]Texts {
	return map[string]Texts{"page": f.Page, "errors": f.Errors, "jackpot": f.Jackpot}
}

func builtIn(text []byte) func() *File {
	return sync.OnceValue(func() *File {
		f := &File{}
		if err := json.Unmarshal(text, f); err != nil {
			panic("languages: " + err.Error()) // the file is embedded at compile time
		}
		return f
	})
}

// JSON returns the file without white space. Equal files produce identical bytes.
func (f *File) JSON() []byte { return encode(f, "") }

// Indented returns the file for a translator to edit.
func (f *File) Indented() []byte { return encode(f, "  ") }

// Pack compresses the file for storage.
func (f *File) Pack() []byte {
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.BestCompression) // the level is valid
	_, _ = w.Write(f.JSON())                                // writing to memory cannot fail
	_ = w.Close()
	return packed.Bytes()
}

// unpack does not check the texts again, so that a later release cannot make a stored file invalid.
func unpack(packed []byte) (*File, error) {
	f := &File{}
	if err := json.NewDecoder(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), MaxBytes)).Decode(f); err != nil {
		return nil, fmt.Errorf("read a stored language: %w", err)
	}
	return f, nil
}

// encode leaves characters such as < unescaped, because people edit the result.
func encode(value any, indent string) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", indent)
	_ = encoder.Encode(value) //nolint:errchkjson // the values hold only what JSON has decoded
	return bytes.TrimSpace(out.Bytes())
}
