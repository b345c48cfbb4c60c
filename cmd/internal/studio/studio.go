// Package studio implements the local `edgereel studio` commands, which build,
// inspect, play, simulate and check a module before it is released.
//
// With --json, a command prints only JSON on standard output. Progress goes to
// standard error. Modules run locally, in a sandbox without files, network or clock.
// Unlike a node, these commands run any module that they are given, without an
// allow-list.
package studio

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"os"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/bounded"
)

// ErrNo means that the command printed its report and the result is negative, for
// example a failed check.
var ErrNo = errors.New("the answer is no")

// ErrNotYet means that a check printed its report, but needs a seed that is still sealed.
var ErrNotYet = errors.New("cannot be verified yet")

// ErrUnproved means that a check printed its report, which has open points.
var ErrUnproved = errors.New("not enough evidence to pass")

// load loads a table game or a Wasm module from a file. A module gets its own
// gamelogic.Host. The caller must close the returned Closer.
func load(ctx context.Context, path string) (gamelogic.Game, io.Closer, error) {
	return loadFile(ctx, path, false)
}

// loadForDiagnosis is like load, but the error of a failed step has its functions and its round,
// which repeater.explain turns into a command.
func loadForDiagnosis(ctx context.Context, path string) (gamelogic.Game, io.Closer, error) {
	return loadFile(ctx, path, true)
}

func loadFile(ctx context.Context, path string, diagnose bool) (gamelogic.Game, io.Closer, error) {
	f, err := openGameFile(ctx, path)
	if err != nil {
		return nil, nil, err
	}
	f.diagnose = diagnose
	game, host, err := f.load(ctx)
	if err != nil {
		f.close()
		return nil, nil, err
	}
	return game, closing(func() error { defer f.close(); return host.Close() }), nil
}

// Admit reads a game file and checks that the game can be loaded.
func Admit(ctx context.Context, path string) (games.Game, error) {
	game, host, err := load(ctx, path)
	if err != nil {
		return games.Game{}, err
	}
	if table.IsFile(path) {
		return games.Game{ID: game.Manifest().ID, TablePath: path}, host.Close()
	}
	file, err := read(path)
	return games.Game{ID: game.Manifest().ID, Wasm: file}, errors.Join(err, host.Close())
}

// Open loads a game for another package. The caller must close the returned Closer.
func Open(ctx context.Context, path string) (gamelogic.Game, io.Closer, error) {
	return load(ctx, path)
}

// closing adapts a function to io.Closer.
type closing func() error

func (c closing) Close() error { return c() }

// Limits on how many bytes of a game file are read. mostModule exceeds the largest
// valid Wasm module, so an oversized module is still detected. mostTable applies
// only to a table that comes through a pipe.
const (
	mostModule = 16 << 20
	mostTable  = 1 << 30
)

func read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open the module: %w", err)
	}
	file, err := io.ReadAll(io.LimitReader(f, mostModule))
	if err == nil && table.Is(file) {
		file, err = bounded.Read(io.MultiReader(bytes.NewReader(file), f), mostTable)
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("read the module: %w", err)
	}
	return file, nil
}

// stake returns the requested stake. A request for 0 selects the smallest stake at
// which the mode's amounts are whole.
func stake(m gamelogic.Game, mode string, asked int64) (int64, error) {
	x, ok := m.Manifest().Mode(mode)
	if !ok {
		names := []string{}
		for _, x := range m.Manifest().Modes {
			names = append(names, x.Name)
		}
		return 0, fmt.Errorf("%w: %q, the module has %q", gamelogic.ErrUnknownMode, mode, names)
	}
	if asked != 0 {
		return asked, nil
	}
	unit := m.Manifest().WholeStakeMinor()
	for k := int64(1); k <= 100; k++ {
		if _, err := x.CostMinor(k * unit); err == nil {
			return k * unit, nil
		}
	}
	return 0, fmt.Errorf("%w: specify one with --stake", gamelogic.ErrBadStake)
}

// Count is a positive integer flag that accepts scientific notation, such as 1e8.
type Count uint64

// UnmarshalText reads 100000000, 1e8 or 2.5e6.
func (c *Count) UnmarshalText(text []byte) error {
	v, ok := new(big.Rat).SetString(string(text))
	if !ok || len(text) > 20 || !v.IsInt() || v.Sign() <= 0 || !v.Num().IsUint64() {
		return fmt.Errorf("%q is not a whole number above 0, like 1000000 or 1e6", text)
	}
	*c = Count(v.Num().Uint64())
	return nil
}

func printJSON(out io.Writer, value any) error {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return fmt.Errorf("print the result: %w", err)
	}
	return nil
}

func digestText(d [32]byte) string { return hex.EncodeToString(d[:]) }

// float returns the float64 nearest to r, or nil if r is nil.
func float(r *big.Rat) *float64 {
	if r == nil {
		return nil
	}
	v, _ := r.Float64()
	return &v
}

func root(r *big.Rat) *float64 {
	v := float(r)
	if v != nil {
		*v = math.Sqrt(*v)
	}
	return v
}

func fraction(r *big.Rat) (num, den string) {
	if r == nil {
		return "", ""
	}
	return r.Num().String(), r.Denom().String()
}
