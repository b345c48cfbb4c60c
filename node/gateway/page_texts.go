package gateway

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// pageTexts returns the language files of the caller's own operator.
func (l *lobby) pageTexts(ctx context.Context, language string) (*edgereelv1.GetRulesResponse, error) {
	chain, err := l.cfg.Brands.Languages(admitted(ctx).principal.GetOperator()).For(language)
	if err != nil {
		return nil, err
	}
	res := &edgereelv1.GetRulesResponse{}
	for _, file := range chain.Translations() {
		res.LanguageFiles = append(res.LanguageFiles, string(file.JSON()))
	}
	return res, nil
}
