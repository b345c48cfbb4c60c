package stakeengine

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/web/frontend"
)

const stakePage = `<script>new URLSearchParams(location.search).get("rgs_url")</script>`

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func pack(namesAndContents ...string) []byte {
	files := fstest.MapFS{}
	for pair := range slices.Chunk(namesAndContents, 2) {
		files[pair[0]] = &fstest.MapFile{Data: []byte(pair[1])}
	}
	return must(frontend.Pack(files))
}

func unpack(archive []byte, name string) string {
	return string(must(fs.ReadFile(must(zip.NewReader(bytes.NewReader(archive), int64(len(archive)))), name)))
}

func load(t *testing.T, archive []byte, game gamelogic.Game) (FrontEnd, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "front-end.zip")
	if err := os.WriteFile(path, archive, 0o600); err != nil {
		t.Fatal(err)
	}
	return Load(path, game, false)
}

func releasedTable(t *testing.T) *table.Game {
	g := must(table.OpenBytes(must(os.ReadFile("../../gamelogic/table/testdata/copper-well-v1.table"))))
	t.Cleanup(g.Close)
	return g
}

func TestLoad_AddsAdapterOnce(t *testing.T) {
	game := releasedTable(t)
	got := must(load(t, pack("build/index.html", stakePage, "build/a/b.js", "s.wageredBetAmount"), game))
	if !got.Adapted || unpack(got.Zip, studioPage) != stakePage || unpack(got.Zip, "a/b.js") != "s.wageredBetAmount" {
		t.Error("the studio's files are not kept")
	}
	if page := unpack(got.Zip, entryPage); !strings.Contains(page, `"original":"bonus-buy"}],"webSDK":true,"preview":false`) {
		t.Errorf("the page has the wrong settings:\n%s", page)
	}
	if len(got.Notes) != 2 || !strings.Contains(got.Notes[1], "--hold-wins") {
		t.Errorf("the notes are %q", got.Notes)
	}
	if again := must(load(t, got.Zip, game)); !again.Adapted || !bytes.Equal(again.Zip, got.Zip) {
		t.Error("a front end that was saved from a release changes when it is pushed again")
	}
}

func TestLoad_LeavesOtherFrontEnds(t *testing.T) {
	client := string(must(os.ReadFile("../pages/dist/play.js")))
	for name, c := range map[string]struct {
		archive []byte
		game    gamelogic.Game
		notes   int
	}{
		"ported to our client":   {pack("index.html", stakePage, "client.js", client), releasedTable(t), 0},
		"a module's own":         {pack("index.html", "hello"), new(gamelogic.Module), 0},
		"Stake's, with a module": {pack("index.html", stakePage), new(gamelogic.Module), 1},
		"unknown, with a table":  {pack("index.html", "hello"), releasedTable(t), 1},
	} {
		if got := must(load(t, c.archive, c.game)); got.Adapted || !bytes.Equal(got.Zip, c.archive) || len(got.Notes) != c.notes {
			t.Errorf("%s: adapted is %v, and the notes are %q", name, got.Adapted, got.Notes)
		}
	}
}

func TestLoad_ListsWhatWillNotLoad(t *testing.T) {
	got := must(load(t, pack(
		"a.css", `@import "https://fonts.example/css"; a { background: url( '//cdn.example/a' ), url(b.png), url(data:,) }`,
		"index.html", stakePage+`<link rel=stylesheet href="https://type.example/kit"/><link rel=canonical href="https://studio.example">
			<a href="https://studio.example/rules">Rules</a><script src="/assets/main.js"></script><img src="./logo.png">
			<script>load('https://cdn.example/a.png?v=2', 'https://cdn.example/b.png', "https://docs.example/errors/1", "http://www.w3.org/2000/svg")</script>`,
	), releasedTable(t)))
	want := []string{
		`  a.css: "https://fonts.example/css"`, `  a.css: "//cdn.example/a"`,
		`  index.html: "https://type.example/kit"`, `  index.html: "/assets/main.js"`, `  index.html: "https://cdn.example/a.png?v=2"`,
	}
	if !slices.Equal(got.Notes[3:], want) {
		t.Errorf("the notes are:\n%s", strings.Join(got.Notes, "\n"))
	}
}

func TestLoad_AdapterCountsTowardsLimits(t *testing.T) {
	files := []string{"index.html", stakePage}
	for i := range frontend.MaxFiles - 1 {
		files = append(files, fmt.Sprint(i, ".mp3"), "")
	}
	if _, err := load(t, pack(files...), releasedTable(t)); err == nil || !strings.Contains(err.Error(), "adapter: the front end has more than") {
		t.Errorf("got %v", err)
	}
}

func TestWithAdapter_ModeNamesStayText(t *testing.T) {
	page := unpack(must(withAdapter(nil, settings{Modes: []modeName{{"b", "</script><b>"}}})), entryPage)
	if strings.Contains(page, "<b>") {
		t.Errorf("the name became markup:\n%s", page)
	}
}
