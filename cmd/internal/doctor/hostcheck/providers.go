package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
)

// keyProviders returns a finding for each key provider (age or transit) that encrypts
// one of the node's key files. Unencrypted files have no provider to check.
func keyProviders(cfg config.Config) (found []finding.Finding) {
	paths, err := cfg.SecretFiles()
	files := secretfile.Probe(context.Background(), paths)
	for _, f := range files {
		// The certificate and keys checks already report errors in these four files.
		if !slices.Contains([]string{cfg.Identity.Key, cfg.Keys.Seeds, cfg.Keys.Tokens, cfg.Keys.Directory}, f.Path) {
			err = errors.Join(err, f.Err)
		}
	}
	if err != nil {
		found = append(found, finding.Fail("key files", err.Error(), "fix the error, then run the check again as the node's user"))
	}
	locked := slices.ContainsFunc(files, secretfile.File.Locked)
	for _, a := range secretfile.ByProvider(files) {
		check, says := "key provider "+a.Provider.Name(), fmt.Sprintf("%s: %v", a.Provider, a.Err)
		switch {
		case a.Err == nil:
			found = append(found, finding.Good(check, a.Provider.String()+" unwraps the keys"))
		case locked:
			found = append(found, finding.Fail(check, says, "fix the provider: the node cannot start until a provider unwraps each key"))
		default:
			found = append(found, finding.Warn(check, says, "the node can start with the other provider; fix this one, or replace it: `edgereel node wrap --help`"))
		}
	}
	return found
}

// unlessWrapped chooses the advice for a key file that failed to load. It normally
// returns the caller's advice. If the provider that decrypts the file is unavailable,
// it advises fixing the provider, because the key itself may be fine.
func unlessWrapped(err error, do string) string {
	if errors.Is(err, secretfile.ErrLocked) {
		return "fix a key provider first"
	}
	return do
}
