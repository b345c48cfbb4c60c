package releases

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/storage/blobs"
)

// loadBuiltin loads a built-in game. It also stores the game as ordinary blobs, so
// that nodes running another build can fetch it.
func (s *Service) loadBuiltin(ctx context.Context, b Builtin) error {
	if b.TablePath != "" {
		return s.loadBuiltinTable(ctx, b.TablePath)
	}
	d := blobs.Digest(sha256.Sum256(b.Wasm))
	s.builtin[d] = b.Wasm
	if err := s.cfg.Blobs.Put(d, int64(len(b.Wasm)), bytes.NewReader(b.Wasm)); err != nil {
		return err
	}
	var sheet registry.Digest
	if len(b.Par) > 0 {
		sheet = sha256.Sum256(b.Par)
		s.builtin[blobs.Digest(sheet)] = b.Par
		if err := s.cfg.Blobs.Put(blobs.Digest(sheet), int64(len(b.Par)), bytes.NewReader(b.Par)); err != nil {
			return err
		}
	}
	if err := s.load(ctx, d); err != nil {
		// The stored file may be corrupt. Replace it with the embedded copy.
		if err := s.restore(ctx, d); err != nil {
			return err
		}
	}
	r := ReleaseOf(s.Game(d), int64(len(b.Wasm)))
	r.Studio, r.ParSheet = BuiltinStudio, sheet
	s.founded = append(s.founded, r)
	return nil
}

// restore stores and loads a built-in game again from its embedded copy.
func (s *Service) restore(ctx context.Context, d blobs.Digest) error {
	if err := s.cfg.Blobs.Put(d, int64(len(s.builtin[d])), bytes.NewReader(s.builtin[d])); err != nil {
		return err
	}
	return s.load(ctx, d)
}

// ReleaseOf returns a Release with the fields that can be derived from the game. The
// caller adds the studio, key, documents and history.
func ReleaseOf(game gamelogic.Game, size int64) registry.Release {
	r, build := registry.Declared(game.Manifest()), rounds.Build(game)
	r.Kind, r.Module, r.ModuleBytes = "wasm", game.Digest(), size
	r.MeterVersion, r.FuelPerStep = build.MeterVersion, build.FuelPerStep
	switch g := game.(type) {
	case *gamelogic.Module:
		r.Profile = string(g.Profile())
	case *table.Game:
		r.Kind = "table"
	}
	return r
}

// load verifies a stored blob and makes it playable.
func (s *Service) load(ctx context.Context, d blobs.Digest) error {
	l, err := s.open(ctx, d)
	if err != nil {
		return err
	}
	l.verifiedAt = s.cfg.Now()
	s.mu.Lock()
	old := s.loaded[d]
	if old == nil {
		s.loaded[d] = l
	}
	delete(s.trouble, d) // under the same lock, so Status never shows a loaded game with a stale error
	s.have[d] = true
	s.mu.Unlock()
	if old != nil && l.file != nil {
		return l.file.Close()
	}
	return nil
}

func (s *Service) open(ctx context.Context, d blobs.Digest) (*loaded, error) {
	if path, ok := s.tablePaths[d]; ok {
		return openTable(ctx, path, d)
	}
	f, err := s.cfg.Blobs.Open(d)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	// A table whose header is corrupt must not be read into memory like a module.
	if info.Size() < blobs.LargeBytes && !table.IsFile(f.Name()) {
		return s.openModule(ctx, d)
	}
	return s.openStoredTable(ctx, f.Name(), d)
}

func (s *Service) openModule(ctx context.Context, d blobs.Digest) (*loaded, error) {
	wasm, err := s.cfg.Blobs.Read(d)
	if err != nil {
		return nil, err
	}
	s.cfg.Host.Allow(d)
	m, err := s.cfg.Host.Load(ctx, wasm)
	if err != nil {
		return nil, err
	}
	// Each version of the fuel meter instruments the module differently. Compile for
	// every version in use now, so that no step has to wait for the compiler.
	for _, version := range s.metersOf(d) {
		if m.Meters(version) {
			if _, err := m.Under(ctx, version); err != nil {
				return nil, err
			}
		}
	}
	return &loaded{game: m}, nil
}

// metersOf returns the meter versions used by the releases of a module. It falls back
// to meter.Oldest if a release names no version or the module is not in the registry
// yet.
func (s *Service) metersOf(d blobs.Digest) []uint16 {
	var versions []uint16
	state, _ := s.cfg.Registry.Changed()
	for _, r := range state.ReleasesOfModule(registry.Digest(d)) {
		versions = append(versions, cmp.Or(r.MeterVersion, meter.Oldest))
	}
	if len(versions) == 0 {
		return []uint16{meter.Oldest}
	}
	return versions
}

// stop unloads a game so that new steps cannot use it. It does not close the file of
// an outcome table, because steps in progress may still be reading it. The garbage
// collector closes the file later.
func (s *Service) stop(ctx context.Context, d blobs.Digest) error {
	s.mu.Lock()
	l := s.loaded[d]
	delete(s.loaded, d)
	delete(s.have, d)
	s.mu.Unlock()
	if l == nil || l.file != nil {
		return nil
	}
	if err := s.cfg.Host.Unload(ctx, d); err != nil {
		return fmt.Errorf("stop module %s: %w", d, err)
	}
	return nil
}
