// Package games embeds the reference slots as compiled modules with their PAR sheets.
// A test checks that each module matches its source. The package does not run the
// games.
package games

import (
	"embed"
	"strings"
)

//go:embed harbor-lines/harbor-lines.wasm harbor-lines/par.json
//go:embed comet-spins/comet-spins.wasm comet-spins/par.json
//go:embed lantern-ways/lantern-ways.wasm lantern-ways/par.json
//go:embed lantern-ways/94/lantern-ways-94.wasm lantern-ways/94/par.json
//go:embed lantern-ways/92/lantern-ways-92.wasm lantern-ways/92/par.json
//go:embed ember-vault/ember-vault.wasm ember-vault/par.json
//go:embed quarry-falls/quarry-falls.wasm quarry-falls/par.json
//go:embed */rules.json
var files embed.FS

// Game is one reference slot. The caller may modify the slices.
type Game struct {
	ID   string // for an RTP variant, "family-variant", such as "lantern-ways-94"
	Wasm []byte // module, ABI v1
	Par  []byte // PAR sheet, JSON of par.Sheet
	// TablePath, if set, is a table that is played from that file, in place of Wasm.
	TablePath string
	// Rules is the JSON of the rules, pay table and labels that players see, or nil.
	Rules []byte
}

// All returns the reference games that are built into every node, always in the same
// order. Storm Peak is not among them: it is pushed like a studio's game.
func All() []Game {
	folders := []string{"harbor-lines", "comet-spins", "lantern-ways", "lantern-ways/94", "lantern-ways/92", "ember-vault", "quarry-falls"}
	out := make([]Game, 0, len(folders))
	for _, folder := range folders {
		id := strings.ReplaceAll(folder, "/", "-")
		family, _, _ := strings.Cut(folder, "/")
		out = append(out, Game{ID: id, Wasm: read(folder + "/" + id + ".wasm"), Par: read(folder + "/par.json"), Rules: read(family + "/rules.json")})
	}
	return out
}

func read(name string) []byte {
	b, err := files.ReadFile(name)
	if err != nil {
		panic("games: " + err.Error()) // unreachable: the file is embedded
	}
	return b
}
