package api_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// An error that is built with an effect and a status of its own drifts away from docs/reference/errors.md.
func TestCodes_NoneIsBuiltPastTheTable(t *testing.T) {
	own := regexp.MustCompile(`\bapi\.(Detailed)?Error\(`)
	for _, folder := range []string{"../client", "../node"} {
		err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			if own.Match(source) {
				t.Errorf("%s builds an error past api/code_table.go: give it a row, and use api.Refuse", path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// Callers have met these answers, and docs/reference/errors.md shows only the usual one of each code.
func TestCodes_UnusualAnswersStay(t *testing.T) {
	const notApplied, retryable = edgereelv1.Effect_EFFECT_NOT_APPLIED, edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE
	for _, c := range []struct {
		err    error
		effect edgereelv1.Effect
		status connect.Code
		hint   string
	}{
		{api.CodeFor("internal", retryable).Errorf("text"), retryable, connect.CodeInternal, "Retry the same request after a moment."},
		{api.CodeFor("unknown_procedure", retryable).Errorf("text"), retryable, connect.CodeUnimplemented, "Finish the rolling upgrade."},
		{api.RefuseByRegistry("unknown_version", "Look.", "text"), notApplied, connect.CodeFailedPrecondition, "Look."},
		{api.RefuseByRegistry("of_a_later_release", "Look.", "text"), notApplied, connect.CodeFailedPrecondition, "Look."},
	} {
		if d := api.DetailOf(c.err); d.GetEffect() != c.effect || connect.CodeOf(c.err) != c.status || d.GetHint() != c.hint {
			t.Errorf("%v has %v, want %v, %v and %q", c.err, d, c.effect, c.status, c.hint)
		}
	}
}
