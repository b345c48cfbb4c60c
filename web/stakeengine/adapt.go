// Package stakeengine prepares a front end that was written for Stake Engine to run on a
// cluster. The adapter that it adds is built from web/src/stake-engine.
package stakeengine

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/web/frontend"
	"github.com/edgereel/edgereel/web/pages"
)

// The adapter's page becomes entryPage, and the studio's moves to studioPage.
const (
	entryPage     = "index.html"
	studioPage    = "edgereel-game.html"
	adapterScript = "edgereel-adapter.js"
)

// adapterElement is also in the pages that earlier releases wrote, where [CurrentPage] looks for it.
const adapterElement = `<script src="` + adapterScript + `"></script>`

const adapterPage = `<!doctype html>
<html lang="en" style="background: #000">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>Loading</title>
<script type="application/json" id="settings">%s</script>
` + adapterElement + `
<body style="display: grid; place-items: center; height: 100vh; margin: 0; color-scheme: dark">
<progress aria-label="Loading"></progress>
</body>
</html>
`

// settings mirrors Settings in web/src/stake-engine/protocol.ts.
type settings struct {
	Page    string     `json:"page"`
	Modes   []modeName `json:"modes"`
	WebSDK  bool       `json:"webSDK"`
	Preview bool       `json:"preview"`
}

type modeName struct {
	Name     string `json:"name"`
	Original string `json:"original"`
}

// FrontEnd is a front end that is ready to sign or serve.
type FrontEnd struct {
	Zip     []byte
	Adapted bool
	// Notes are lines for the studio to read.
	Notes []string
}

// Load is frontend.Load, but adds the adapter if the game is a table and its front end speaks
// only Stake Engine's protocol. With preview, the adapter also replays books.
func Load(path string, game gamelogic.Game, preview bool) (FrontEnd, error) {
	archive, err := frontend.Load(path)
	if err != nil {
		return FrontEnd{}, err
	}
	files, err := studioFiles(archive)
	if err != nil {
		return FrontEnd{}, err
	}
	found, err := scan(files)
	if err != nil {
		return FrontEnd{}, fmt.Errorf("%s: %w", path, err)
	}
	imported, isTable := game.(*table.Game)
	switch {
	case found.ownClient || !found.stakeEngine && !isTable:
		return FrontEnd{Zip: archive}, nil
	case !isTable:
		return FrontEnd{Zip: archive, Notes: []string{"Warning: the front end calls Stake Engine, but the adapter needs a table from edgereel studio import stake-engine."}}, nil
	case !found.stakeEngine:
		return FrontEnd{Zip: archive, Notes: []string{"Warning: the front end seems to call neither Edgereel nor Stake Engine. If it needs the Stake Engine adapter, add <!-- rgs_url --> to index.html."}}, nil
	}
	s := settings{Page: studioPage, WebSDK: found.webSDK, Preview: preview}
	for _, mode := range imported.Manifest().Modes {
		s.Modes = append(s.Modes, modeName{mode.Name, imported.OriginalName(mode.Name)})
	}
	if archive, err = withAdapter(files, s); err != nil {
		return FrontEnd{}, fmt.Errorf("%s with the Stake Engine adapter: %w", path, err)
	}
	notes := []string{"Added the Stake Engine adapter to the front end."}
	if !imported.HoldsWins() {
		notes = append(notes, "Warning: an interrupted bonus resumes only in the same browser. Import the table with --hold-wins to resume it on any device.")
	}
	return FrontEnd{Zip: archive, Adapted: true, Notes: append(notes, found.warnings()...)}, nil
}

// studioFiles lists a zip's files without the adapter, which one that was saved from a release has.
func studioFiles(archive []byte) ([]*zip.File, error) {
	files, err := frontend.Files(archive)
	moved := slices.IndexFunc(files, func(f *zip.File) bool { return f.Name == studioPage })
	if err != nil || moved < 0 {
		return files, err
	}
	page := files[moved]
	files = slices.DeleteFunc(files, func(f *zip.File) bool { return f.Name == entryPage || f.Name == adapterScript })
	page.Name = entryPage
	return files, nil
}

func withAdapter(files []*zip.File, s settings) ([]byte, error) {
	script, err := pages.StakeEngineAdapter()
	if err != nil {
		return nil, err
	}
	encoded, err := json.Marshal(s) // it escapes "<", so no mode's name can end the element
	if err != nil {
		return nil, err
	}
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, f := range files {
		if f.Name == entryPage {
			f.Name = studioPage
		}
		if err := w.Copy(f); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(add(w, entryPage, fmt.Appendf(nil, adapterPage, encoded)), add(w, adapterScript, script), w.Close()); err != nil {
		return nil, err
	}
	_, err = frontend.Files(archive.Bytes()) // the two files may exceed a limit
	return archive.Bytes(), err
}

func add(w *zip.Writer, name string, content []byte) error {
	out, err := w.Create(name)
	if err == nil {
		_, err = out.Write(content)
	}
	return err
}
