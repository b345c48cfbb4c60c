package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
)

// keyProviders has a finding for each provider that wraps a key, and none for plain keys.
func keyProviders(cfg config.Config) (found []finding.Finding) {
	paths, err := cfg.SecretFiles()
	files := secretfile.Probe(context.Background(), paths)
	for _, f := range files {
		// These have findings of their own.
		if !slices.Contains([]string{cfg.Identity.Key, cfg.Keys.Seeds, cfg.Keys.Tokens, cfg.Keys.Directory}, f.Path) {
			err = errors.Join(err, f.Err)
		}
	}
	if err != nil {
		found = append(found, finding.Fail("key files", err.Error(), "mend that, and check again as the node's user"))
	}
	locked := slices.ContainsFunc(files, secretfile.File.Locked)
	for _, a := range secretfile.ByProvider(files) {
		check, says := "key provider "+a.Provider.Name(), fmt.Sprintf("%s: %v", a.Provider, a.Err)
		switch {
		case a.Err == nil:
			found = append(found, finding.Good(check, a.Provider.String()+" unwraps"))
		case locked:
			found = append(found, finding.Fail(check, says, "mend that: the node does not start before a provider unwraps each key"))
		default:
			found = append(found, finding.Warn(check, says, "the node starts by the other provider; mend this one, or replace it: `edgereel node wrap --help`"))
		}
	}
	return found
}

// unlessWrapped keeps people from replacing a good key whose provider is down.
func unlessWrapped(err error, do string) string {
	if errors.Is(err, secretfile.ErrLocked) {
		return "mend a key provider first"
	}
	return do
}
