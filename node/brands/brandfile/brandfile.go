// Package brandfile reads and writes catalogues and jurisdiction profiles as YAML or JSON,
// and contains the built-in profiles. It checks the syntax, and nodes check the values.
package brandfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/yamledit"
)

const maxFileBytes = 1 << 20

// Integer is a number that must be written in decimal digits. YAML would read an amount of
// 2.50 as 2, and 010 as 8.
type Integer int64

// UnmarshalYAML implements yaml.Unmarshaler.
func (i *Integer) UnmarshalYAML(node *yaml.Node) error {
	value, err := strconv.ParseInt(node.Value, 10, 64)
	if err != nil {
		return fmt.Errorf("line %d: %.32q is not a whole number: write amounts in minor units (250 for 2.50 EUR) and times in milliseconds", node.Line, node.Value)
	}
	*i = Integer(value)
	return nil
}

// decode also returns the keys that the file turns off, for SetBrandRequest.allow_removal.
func decode(r io.Reader, into any) (turnedOff []string, _ error) {
	text, err := textfile.ReadUpTo(r, maxFileBytes)
	if err != nil {
		return nil, err
	}
	var document any
	if err = yamledit.Decode(text, into, "docs/reference/brands.md"); err == nil {
		err = cmp.Or(yamledit.RefuseBlankKeys(text), yamledit.Unmarshal(text, &document))
	}
	return api.KeysTurnedOff(document), err
}

// WriteYAML writes a value of this package in the form in which it is read.
func WriteYAML(w io.Writer, value any) error {
	encoder := yaml.NewEncoder(w)
	encoder.SetIndent(2)
	return errors.Join(encoder.Encode(value), encoder.Close())
}

func convert[From, To any](list []From, one func(From) To) []To {
	converted := make([]To, len(list))
	for i, item := range list {
		converted[i] = one(item)
	}
	return converted
}
