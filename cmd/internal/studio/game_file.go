package studio

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
)

// gameFile is a table that stays on disk, or the content of any other file.
type gameFile struct {
	path    string
	digest  [32]byte
	size    int64
	content []byte
	table   *table.File

	diagnose bool // see gamelogic.HostConfig
}

// openGameFile opens and hashes a game's file. The caller must close it.
func openGameFile(ctx context.Context, path string) (*gameFile, error) {
	if table.IsFile(path) {
		t, err := table.OpenFile(ctx, path)
		if err != nil {
			return nil, err
		}
		return &gameFile{path: path, digest: t.Digest(), size: t.Size(), table: t}, nil
	}
	content, err := read(path)
	if err != nil {
		return nil, err
	}
	return &gameFile{path: path, digest: sha256.Sum256(content), size: int64(len(content)), content: content}, nil
}

func (f *gameFile) close() { _ = f.table.Close() } // the file was only read

// load makes the game playable. A module gets its own gamelogic.Host. The caller must close
// the returned Closer before the file.
func (f *gameFile) load(ctx context.Context) (gamelogic.Game, io.Closer, error) {
	if f.isTable() {
		g, err := f.tableGame()
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", f.path, err)
		}
		return g, closing(func() error { g.Close(); return f.table.Err() }), nil
	}
	host, err := gamelogic.NewHost(ctx, gamelogic.HostConfig{Allow: [][32]byte{f.digest}, Diagnose: f.diagnose})
	if err != nil {
		return nil, nil, err
	}
	m, err := host.Load(ctx, f.content)
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("%s: %w", f.path, err), host.Close())
	}
	return m, host, nil
}

func (f *gameFile) isTable() bool { return f.table != nil || table.Is(f.content) }

func (f *gameFile) tableGame() (*table.Game, error) {
	if f.table == nil { // it came through a pipe
		return table.OpenBytes(f.content)
	}
	return f.table.Game()
}
