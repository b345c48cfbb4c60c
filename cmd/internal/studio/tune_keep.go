package studio

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/tune"
)

// tuning records what a variant was tuned for, and its figures.
type tuning struct {
	SourceDigest string         `json:"source_digest"` // of the module with the source's weights
	Targets      []tune.Target  `json:"targets"`
	Margin       float64        `json:"margin"`
	Seed         uint64         `json:"seed"`
	Modes        []tune.Figures `json:"modes"`
}

// plannedVariant is a variant of the targets, and what a run does with it.
type plannedVariant struct {
	tune.Variant
	report TunedVariant
	file   weightsFile // what is or will be in its weights.json
	tuned  *tune.Tuned // nil if it is kept
	staged string      // a module that has yet to be moved into its directory
}

// plan decides whether to keep a variant that the project has. Its module may have been released,
// and another search would find other weights.
func (r *tuneRun) plan(ctx context.Context, v tune.Variant) (*plannedVariant, error) {
	dir := variantDir(r.Dir, v.Name)
	planned := &plannedVariant{Variant: v}
	planned.report = TunedVariant{Variant: v.Name, ID: v.ID, Dir: dir, Status: variantWritten}
	if _, err := sheetToUpdate(filepath.Join(dir, "par.json"), v.ID); err != nil {
		return nil, err
	}
	module, noModule := read(filepath.Join(dir, "game.wasm"))
	file, noWeights := readWeights(dir)
	if errors.Is(noModule, fs.ErrNotExist) && errors.Is(noWeights, fs.ErrNotExist) {
		return planned, nil
	}
	built, unreadable := readVariant(r.Dir, v.Name, r.source)
	reason := r.whyOutdated(v, file.Tuning)
	if noWeights != nil || reason == "" && unreadable != nil {
		reason = "its weights.json or par.json is missing or invalid"
	}
	if reason == "" && digestText(sha256.Sum256(module)) != file.ModuleDigest {
		r.progress.say("building the module of variant %s again from its weights", v.Name)
		job := compilation{dir: r.Dir, out: r.stagedModule(v.Name), variant: built, log: r.progress.Out, quiet: true}
		switch _, err := compile(ctx, job); {
		case errors.Is(err, errNotTuned):
			reason = "its weights no longer give the module that was tuned"
		case err != nil:
			return nil, fmt.Errorf("variant %s: %w", v.Name, err)
		default:
			planned.staged = job.out
		}
	}
	if reason != "" {
		r.progress.say("%s will be replaced, because %s", dir, reason)
		planned.report.Status = variantReplaced
		planned.report.Reason = reason
		return planned, nil
	}
	planned.file = file
	planned.report.Status = variantKept
	planned.report.ModuleDigest = file.ModuleDigest
	planned.report.Modes = file.Tuning.Modes
	return planned, nil
}

// whyOutdated returns why an earlier tuning does not serve this run, or "" if it does.
func (r *tuneRun) whyOutdated(v tune.Variant, earlier *tuning) string {
	switch {
	case earlier == nil:
		return "its weights.json does not say what it was tuned for"
	case earlier.SourceDigest != r.source.ModuleDigest:
		return "the source or the compiler has changed"
	case !slices.Equal(earlier.Targets, v.Targets):
		return "its targets have changed"
	case earlier.Margin > r.Margin:
		return fmt.Sprintf("it was tuned with the wider margin %g", earlier.Margin)
	case earlier.Seed != r.Seed:
		return fmt.Sprintf("it was tuned with the seed %d", earlier.Seed)
	}
	return ""
}

// keepModulesInGit exempts the variants from a project's rule that ignores modules, because a revision
// of a release needs the released bytes. It leaves an existing file alone.
func keepModulesInGit(project string) error {
	path := filepath.Join(project, "variants", ".gitignore")
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	const rules = "# A revision of a release needs the released module.\n!game.wasm\n"
	return os.WriteFile(path, []byte(rules), 0o644) //nolint:gosec // like the project's other files
}
