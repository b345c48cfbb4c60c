package arch

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Only these files may choose draws, or put them into errors. A node's settings and handlers must
// never be among them (PROTOCOL 13).
func TestChosenDraws_StayInThePreview(t *testing.T) {
	const preview, studio = "cmd/internal/dev/preview.go", "cmd/internal/studio/"
	for pattern, want := range map[string][]string{
		`rounds/previewdraws"`:             {preview, "node/leader/leader.go", "node/node.go", "node/options.go"},
		`previewdraws\.(New|Dealer[{)])`:   {preview},
		`PreviewDraws( =|:)`:               {preview, "node/start_shards.go"},
		`gamelogic\.(New)?(Script|Stream)`: {studio + "try_round.go", "node/rounds/previewdraws/previewdraws.go"},
		`Diagnose( =|:)`:                   {studio + "game_file.go"},
	} {
		grep := exec.CommandContext(t.Context(), "git", "grep", "-lE", pattern, "--", "node/*.go", "internal/*.go", "web/*.go", "cmd/*.go",
			":!*_test.go", ":!cmd/internal/bench")
		grep.Dir = root(t)
		out, err := grep.Output()
		if got := strings.Fields(string(out)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s is in %q, %v; want %q", pattern, got, err, want)
		}
	}
}
