package brands

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/web/languages"
)

// Languages returns this node's copy of an operator's language files. s may be nil.
func (s *Store) Languages(operator string) languages.Supplied {
	if s == nil {
		return nil
	}
	return s.Registry.State().Languages(operator)
}

func (s *Store) languageTags(operator string) []string {
	return slices.Sorted(maps.Keys(s.Languages(operator)))
}

// LanguageFile returns a complete file with the texts that an operator's players read in a language.
func (s *Store) LanguageFile(operator, language string) (string, error) {
	tag, err := languages.Tag(language)
	if err != nil {
		return "", invalid(err)
	}
	chain, err := s.Languages(operator).For(tag)
	if err != nil {
		return "", err
	}
	file := chain.Merged()
	file.Language = tag
	return string(file.Indented()), nil
}

// ChangesLanguage reports whether a request is for [Store.CommitLanguage].
func ChangesLanguage(req *edgereelv1.SetBrandRequest) bool {
	return req.LanguageJson != nil || req.RemoveLanguage != nil
}

// CommitLanguage stores or removes a language file. Only the registry has these files, so the
// operator keeps its revision. A request that changes nothing succeeds, so it is safe to retry.
func (s *Store) CommitLanguage(ctx context.Context, c Change) (*edgereelv1.SetBrandResponse, error) {
	op, warnings, err := languageOp(c)
	if err != nil {
		return nil, invalid(err)
	}
	all := s.List(ctx)
	if err := s.Registry.State().CheckRead(); err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(o *wallet.Operator) bool { return o.Operator == c.Operator })
	if i < 0 {
		return nil, Unknown(c.Operator)
	}
	err = s.submitLanguage(ctx, c, op)
	switch unchanged := api.DetailOf(err).GetCode() == string(registry.CodeStale); {
	case unchanged && len(op.Packed) == 0:
		warnings = append(warnings, fmt.Sprintf("operator %s has no file for %s", c.Operator, op.Tag))
	case !unchanged && err != nil:
		return nil, err
	}
	return &edgereelv1.SetBrandResponse{Brand: s.Message(all[i]), Warnings: append(warnings, s.untranslated(op)...)}, nil
}

func languageOp(c Change) (op *registry.PutLanguage, warnings []string, err error) {
	req := c.Request
	op = &registry.PutLanguage{Operator: c.Operator}
	switch {
	case len(changedFields(req)) > 1 || req.IfRevision != nil:
		// The profile is another operation of the registry, so one change could succeed without the other.
		return nil, nil, errors.New("change one language at a time, without other settings or if_revision")
	case req.RemoveLanguage != nil:
		op.Tag, err = languages.Tag(req.GetRemoveLanguage())
		return op, nil, err
	}
	file, warnings, err := languages.Parse(req.GetLanguageJson())
	if err != nil {
		return nil, nil, err
	}
	op.Tag, op.Packed, op.Digest = file.Language, file.Pack(), sha256.Sum256(file.JSON())
	return op, warnings, nil
}

// submitLanguage lets the registry decide whether the operation changes anything, because this
// node's replica may lag.
func (s *Store) submitLanguage(ctx context.Context, c Change, op *registry.PutLanguage) error {
	if s.Registry.State().HasLanguage(op) {
		c.ByAdmin = true // a retry needs no quota
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	return s.submit(ctx, c, registry.Op{Person: c.Holder, Actor: c.Holder, Reason: printable(c.Request.GetReason()), PutLanguage: op})
}

// untranslated returns a warning if players still read English texts in a stored file's language.
func (s *Store) untranslated(op *registry.PutLanguage) []string {
	if len(op.Packed) == 0 {
		return nil
	}
	supplied := s.Languages(op.Operator)
	supplied[op.Tag] = op.Packed // this node's copy of the registry may lag
	chain, err := supplied.For(op.Tag)
	if err != nil {
		return []string{err.Error()}
	}
	keys := chain.Untranslated()
	if len(keys) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("these texts are not translated into %s, so players read them in English: %s", op.Tag, strings.Join(keys, ", "))}
}
