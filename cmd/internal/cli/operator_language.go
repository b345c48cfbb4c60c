package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/web/languages"
)

// languageFlags are the flags of operator set that change a language.
type languageFlags struct {
	LanguageFile   string  `help:"Language file to add or replace, in JSON." placeholder:"FILE" type:"path" xor:"language"`
	RemoveLanguage *string `help:"Language whose file to remove." placeholder:"TAG" xor:"language"`
}

// change returns a request with only the language, which is empty if neither flag is set.
func (l languageFlags) change() (req *edgereelv1.SetBrandRequest, err error) {
	req = &edgereelv1.SetBrandRequest{RemoveLanguage: l.RemoveLanguage}
	if l.LanguageFile != "" {
		req.LanguageJson, err = readBrandFile(l.LanguageFile, func(r io.Reader) (*string, error) {
			text, err := languages.Compact(r)
			return new(string(text)), err
		})
	}
	return req, err
}

func changesLanguage(req *edgereelv1.SetBrandRequest) bool {
	return req.LanguageJson != nil || req.RemoveLanguage != nil
}

func languageList(b *edgereelv1.Brand) string {
	if len(b.GetLanguages()) == 0 {
		return "none"
	}
	return strings.Join(b.GetLanguages(), " ")
}

// printLanguage prints the file for a translator.
func (o *operatorShow) printLanguage(ctx context.Context, out io.Writer, as *client.Operator) error {
	text, err := as.LanguageFile(ctx, o.Operator, o.Language)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, text)
	return err
}
