package verify

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic/table"
)

// tables maps open table files to their games. All shards share them.
type tables map[*table.File]*table.Game

func openTables(ctx context.Context, paths []string) (tables, error) {
	all := tables{}
	for _, path := range paths {
		if err := all.add(ctx, path); err != nil {
			all.close()
			return nil, fmt.Errorf("prepare to replay %s: %w", path, err)
		}
	}
	return all, nil
}

func (t tables) add(ctx context.Context, path string) error {
	f, err := table.OpenFile(ctx, path)
	if err != nil {
		return err
	}
	g, err := f.Game()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	t[f] = g
	return nil
}

// err returns the failures to read a table, which are no fault of the ledger.
func (t tables) err() (err error) {
	for f := range t {
		err = errors.Join(err, f.Err())
	}
	return err
}

func (t tables) close() {
	for f, g := range t {
		g.Close()
		_ = f.Close() // only read
	}
}
