package releases

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/storage/blobs"
)

// openTable opens the table with digest d. It returns a *blobs.DigestError if the file has
// other content.
func openTable(ctx context.Context, path string, d blobs.Digest) (*loaded, error) {
	f, err := table.OpenFile(ctx, path)
	if err != nil {
		return nil, err
	}
	if f.Digest() != d {
		return nil, errors.Join(&blobs.DigestError{Want: d, Got: f.Digest(), Size: f.Size()}, f.Close())
	}
	return loadTable(f)
}

func loadTable(f *table.File) (*loaded, error) {
	g, err := f.Game()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open table %x: %w", f.Digest(), err), f.Close())
	}
	return &loaded{game: g, file: f}, nil
}

// openStoredTable is like openTable, but moves a bad file aside so that it is fetched again.
// A read error may pass, so a node without peers keeps an unreadable file.
func (s *Service) openStoredTable(ctx context.Context, path string, d blobs.Digest) (*loaded, error) {
	l, err := openTable(ctx, path, d)
	if other, ok := errors.AsType[*blobs.DigestError](err); ok {
		return nil, s.cfg.Blobs.MoveAside(d, other.Got)
	}
	if errors.Is(err, table.ErrUnreadable) && len(s.cfg.Peers()) > 0 {
		return nil, errors.Join(err, s.cfg.Blobs.MoveAside(d, blobs.Digest{}))
	}
	return l, err
}

// loadBuiltinTable loads a table without copying it to the store. Only New may call it.
func (s *Service) loadBuiltinTable(ctx context.Context, path string) error {
	f, err := table.OpenFile(ctx, path)
	if err != nil {
		return err
	}
	l, err := loadTable(f)
	if err != nil {
		return err
	}
	l.verifiedAt = s.cfg.Now()
	s.loaded[f.Digest()], s.tablePaths[f.Digest()] = l, path
	r := ReleaseOf(l.game, f.Size())
	r.Studio = BuiltinStudio
	s.founded = append(s.founded, r)
	return nil
}

// unloadUnreadable unloads the tables that failed a read, so that the installer verifies
// them again. Their files can be closed at once, because all further reads fail anyway.
func (s *Service) unloadUnreadable() {
	var failed []*table.File
	s.mu.Lock()
	maps.DeleteFunc(s.loaded, func(d blobs.Digest, l *loaded) bool {
		err := l.file.Err()
		if err != nil {
			failed, s.trouble[d], s.wanted[d] = append(failed, l.file), err.Error(), true
		}
		return err != nil
	})
	s.mu.Unlock()
	for _, f := range failed {
		s.cfg.Logger.Error("a table cannot be read; this node will not play it until it has an intact copy", "error", errors.Join(f.Err(), f.Close()))
	}
}
