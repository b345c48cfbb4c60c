package studio

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/edgereel/edgereel/sdk"
)

// ErrUsage means that the command's arguments are invalid.
var ErrUsage = errors.New("invalid argument")

// Init holds the flags of `edgereel studio init`.
type Init struct {
	Name     string `arg:"" help:"Id of the game, like owl-run."`
	Lang     string `help:"Language: ${enum}." enum:"rust,assemblyscript,c,go" required:""`
	Template string `help:"The game to start from: ${enum}. All but shells need --lang rust." enum:"shells,lines,ways,cluster,hold" default:"shells"`
	Dir      string `help:"Directory for the project, new or empty; default is NAME." placeholder:"D" type:"path"`
	JSON     bool   `help:"Print JSON, see docs/cli-json.md."`
}

// InitReport is what --json prints.
type InitReport struct {
	Schema   int      `json:"schema"`
	ID       string   `json:"id"`
	Language string   `json:"language"`
	Dir      string   `json:"dir"`
	Files    []string `json:"files"` // relative to dir, with slashes
}

func (*Init) Help() string {
	return `Creates a project that is ready to build. It contains the kit for the language,
a small game, its PAR sheet, and a README with the next commands. Nothing is
downloaded. The directory must be new or empty. In Rust, --template starts from a
complete slot with a bonus, a feature buy and rules.

Examples:
  edgereel studio init --lang rust owl-run
  edgereel studio init --lang rust --template cluster gem-fall
  edgereel studio init --lang c owl-run --dir games/owl --json`
}

var gameID = regexp.MustCompile(`^[a-z][a-z0-9-]{0,62}$`)

// Do creates the project's files and lists them.
func (i *Init) Do(out io.Writer) error {
	if !gameID.MatchString(i.Name) {
		return fmt.Errorf("%w: %q is not a valid game id: use at most 63 lower-case letters, digits and dashes, starting with a letter", ErrUsage, i.Name)
	}
	files, err := sdk.ProjectFrom(i.Lang, cmp.Or(i.Template, sdk.Starter), i.Name, title(i.Name))
	if errors.Is(err, sdk.ErrUnknownTemplate) {
		return fmt.Errorf("%w: the template %s needs --lang rust", ErrUsage, i.Template)
	}
	if err != nil {
		return err
	}
	dir := cmp.Or(i.Dir, i.Name)
	if err := checkEmptyDir(dir); err != nil {
		return err
	}
	r := InitReport{Schema: 1, ID: i.Name, Language: i.Lang, Dir: dir, Files: sdk.Names(files)}
	for _, name := range r.Files {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil { //nolint:gosec // source code, for everybody to read
			return fmt.Errorf("create the project: %w", err)
		}
		if err := os.WriteFile(path, files[name], 0o644); err != nil { //nolint:gosec // source code, for everybody to read
			return fmt.Errorf("create the project: %w", err)
		}
	}
	if i.JSON {
		return printJSON(out, r)
	}
	_, err = fmt.Fprintf(out, "project    %s\nlanguage   %s\nfiles      %s\nnext       cd %s && edgereel studio build\n",
		dir, i.Lang, strings.Join(r.Files, "\n           "), dir)
	return err
}

// title converts an ID such as "owl-run" to "Owl Run".
func title(id string) string {
	words := strings.FieldsFunc(id, func(r rune) bool { return r == '-' })
	for i, w := range words {
		words[i] = strings.ToUpper(w[:1]) + w[1:]
	}
	return strings.Join(words, " ")
}

// checkEmptyDir returns an error if dir exists and is not empty.
func checkEmptyDir(dir string) error {
	entries, err := os.ReadDir(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("read the project directory: %w", err)
	case len(entries) > 0:
		return fmt.Errorf("the directory %s is not empty (it contains %s): nothing was written; choose another one with --dir", dir, entries[0].Name())
	}
	return nil
}
