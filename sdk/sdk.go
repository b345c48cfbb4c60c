// Package sdk embeds the guest kits and project templates, so that the edgereel binary
// can create a project without downloading anything. A project gets the same kit that
// passes this repository's test vectors. The package does not run compilers or write
// files.
package sdk

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// The Go kit is a separate Go module, so its files cannot be embedded here.
// project/go/edgereel is a copy, and a test checks that the two are equal.
//
//go:embed all:project rust/src rust/sampler assemblyscript/assembly c/edgereel.h
var files embed.FS

// ErrUnknownLanguage means that there is no kit for the requested language.
var ErrUnknownLanguage = errors.New("sdk: no kit for the language")

// ErrUnknownTemplate means that the language has no such template.
var ErrUnknownTemplate = errors.New("sdk: no such template")

// Starter is the template that every language has, a game of three shells.
const Starter = "shells"

// Slots lists the further templates of the Rust kit.
func Slots() []string { return []string{"lines", "ways", "cluster", "hold"} }

// kits maps each language to its kit's embedded path and its path in a project.
var kits = map[string]struct{ from, to string }{
	"rust":           {"rust/src", "edgereel/src"},
	"assemblyscript": {"assemblyscript/assembly", "edgereel"},
	"c":              {"c/edgereel.h", "edgereel.h"},
	"go":             {"project/go/edgereel", "edgereel"},
}

// Languages lists the kits, in the order they are shown.
func Languages() []string { return []string{"rust", "assemblyscript", "c", "go"} }

// ProjectFrom returns the files of a new project, keyed by slash-separated path: the kit, the
// template's game, its PAR sheet and a README. id is the game's ID and title is its display name.
// Neither is validated.
func ProjectFrom(language, template, id, title string) (map[string][]byte, error) {
	kit, ok := kits[language]
	if !ok {
		return nil, fmt.Errorf("%w: %q, want one of %q", ErrUnknownLanguage, language, Languages())
	}
	out := map[string][]byte{}
	renamed := strings.NewReplacer("my-game", id, "My Game", title)
	trees := []struct {
		from, to string
		rename   bool
	}{{kit.from, kit.to, false}, {"project/common", "", true}, {"project/" + language, "", true}, {"project/slots/common", "", true}, {"project/slots/" + template, "", true}}
	if template == Starter {
		trees = trees[:3]
	} else if language != "rust" || !slices.Contains(Slots(), template) {
		return nil, fmt.Errorf("%w: %q in %s", ErrUnknownTemplate, template, language)
	}
	for _, tree := range trees { // a later file replaces an earlier one
		err := fs.WalkDir(files, tree.from, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			content, err := files.ReadFile(name)
			if err != nil {
				return err
			}
			if tree.rename {
				content = []byte(renamed.Replace(string(content)))
			}
			// The .tmpl suffix hides files such as go.mod from this repository's
			// tools.
			to := strings.TrimSuffix(path.Join(tree.to, strings.TrimPrefix(name, tree.from)), ".tmpl")
			out[strings.TrimPrefix(to, "/")] = content
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("sdk: read the kit: %w", err)
		}
	}
	return out, nil
}

// Sampler returns the source files of the program that measures a Rust game for `studio tune`.
func Sampler() (map[string][]byte, error) {
	entries, err := files.ReadDir("rust/sampler")
	sources := map[string][]byte{}
	for i := 0; i < len(entries) && err == nil; i++ {
		sources[entries[i].Name()], err = files.ReadFile("rust/sampler/" + entries[i].Name())
	}
	return sources, err
}

// Names lists the paths of a project in order.
func Names(project map[string][]byte) []string {
	names := make([]string, 0, len(project))
	for name := range project {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}
