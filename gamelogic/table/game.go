package table

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/edgereel/edgereel/gamelogic"
)

// Names and ids of a table game's actions.
const (
	ActionPlay    = "play"    // opens a round: draws a row
	ActionNext    = "next"    // shows the next part of the round
	ActionCollect = "collect" // closes a winning round, if the table holds wins

	idPlay    = 1
	idNext    = 2
	idCollect = 3
)

// Game is an open table file.
type Game struct {
	digest   [32]byte
	source   string
	format   int
	manifest *gamelogic.Manifest
	modes    []*mode
	from     io.ReaderAt
	unzip    *zstd.Decoder

	// mu guards the cache of the most recently decompressed block. One entry is
	// enough, because all steps of a round usually read from one block.
	mu   sync.Mutex
	last unpacked
}

// unpacked is a decompressed block. The cache compares all fields of the embedded
// block, not just its offset, because a corrupt file may list two blocks at the same
// offset.
type unpacked struct {
	block
	plain []byte
}

var _ gamelogic.Game = (*Game)(nil)

// Open opens a table. It trusts the given digest and does not hash the file. The
// reader is used during play, so it must stay open. Use a File to read from a
// disk. For an invalid file, Open returns ErrFormat, ErrNewerFormat or
// gamelogic.ErrRefusedModule.
func Open(from io.ReaderAt, size int64, digest [32]byte) (*Game, error) {
	index, err := readIndex(from, size)
	if err != nil {
		return nil, err
	}
	manifest, err := gamelogic.ParseManifest(index.Manifest)
	if err != nil {
		return nil, err
	}
	if len(index.Modes) != len(manifest.Modes) {
		return nil, damaged("%d modes in the index, %d in the manifest", len(index.Modes), len(manifest.Modes))
	}
	if err := checkActions(manifest, index.Format); err != nil {
		return nil, err
	}
	unzip, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxBlock))
	if err != nil {
		return nil, fmt.Errorf("start decompression: %w", err)
	}
	g := &Game{digest: digest, source: index.Source, format: index.Format, manifest: manifest, from: from, unzip: unzip}
	for i, x := range index.Modes {
		if x.Mode != manifest.Modes[i].Name {
			return nil, damaged("mode %q of the index is %q in the manifest", x.Mode, manifest.Modes[i].Name)
		}
		m, err := readMode(from, size, manifest, i, x)
		if err != nil {
			return nil, err
		}
		if index.Format == formatOne && (x.Original != nil || !fitsFormatOne(len(m.rows), m.total())) {
			return nil, damaged("mode %s needs format 2", x.Mode)
		}
		g.modes = append(g.modes, m)
	}
	return g, nil
}

// OpenBytes opens a table that is held in memory, and computes its digest.
func OpenBytes(file []byte) (*Game, error) {
	return Open(bytes.NewReader(file), int64(len(file)), sha256.Sum256(file))
}

// actions returns the actions in a table's manifest.
func actions(holdWins bool) []gamelogic.Action {
	list := []gamelogic.Action{{ID: idPlay, Name: ActionPlay}, {ID: idNext, Name: ActionNext}}
	if holdWins {
		list = append(list, gamelogic.Action{ID: idCollect, Name: ActionCollect})
	}
	return list
}

func checkActions(m *gamelogic.Manifest, format int) error {
	_, holdWins := m.Action(ActionCollect)
	if !slices.Equal(m.Actions, actions(holdWins && format >= formatTwo)) || m.MaxState != stateBytes {
		return damaged("the manifest does not describe a table game")
	}
	return nil
}

// Digest returns the digest that identifies the file.
func (g *Game) Digest() [32]byte { return g.digest }

// Manifest returns the manifest that Import generated. The caller must not modify it.
func (g *Game) Manifest() *gamelogic.Manifest { return g.manifest }

// Source returns the name of the format that the table was imported from.
func (g *Game) Source() string { return g.source }

// HoldsWins reports whether a winning round stays open until ActionCollect.
func (g *Game) HoldsWins() bool {
	_, ok := g.manifest.Action(ActionCollect)
	return ok
}

// OriginalName returns the name that a mode has in the imported content. It returns
// mode itself if the table does not record that name.
func (g *Game) OriginalName(mode string) string {
	if m, err := g.mode(mode); err == nil {
		return m.original
	}
	return mode
}

// ErrNoBook means that a mode has no book with the given id.
var ErrNoBook = errors.New("table: no such book")

// Book returns the presentations of a book's parts.
func (g *Game) Book(mode string, id uint64) ([][]byte, error) {
	m, err := g.mode(mode)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(m.rows, func(r row) bool { return r.id == id })
	if at < 0 {
		return nil, fmt.Errorf("%w: %d in mode %s", ErrNoBook, id, mode)
	}
	return g.readParts(m, at)
}

func (g *Game) readParts(m *mode, at int) (parts [][]byte, err error) {
	parts = make([][]byte, m.rows[at].parts)
	for i := range parts {
		if parts[i], err = g.read(m, m.rows[at].part+uint32(i)); err != nil {
			return nil, err
		}
	}
	return parts, nil
}

func (g *Game) mode(name string) (*mode, error) {
	for _, m := range g.modes {
		if m.Name == name {
			return m, nil
		}
	}
	return nil, fmt.Errorf("%w: %q", gamelogic.ErrUnknownMode, name)
}

// Rows returns the number of rows in a mode, or 0 if there is no such mode.
func (g *Game) Rows(mode string) int {
	if m, err := g.mode(mode); err == nil {
		return len(m.rows)
	}
	return 0
}

// Play evaluates one step. If a presentation cannot be read, Play returns
// ErrUnreadable or ErrFormat, and no outcome. That is not an incident, because another node may have an
// intact copy of the file.
func (g *Game) Play(_ context.Context, s gamelogic.Step) (gamelogic.Outcome, error) {
	m, err := g.check(&s)
	if err != nil {
		return gamelogic.Outcome{}, err
	}
	at, shown, err := g.position(m, &s)
	if err != nil {
		return gamelogic.Outcome{}, err
	}
	if err := s.Draws.Claim(g.digest); err != nil {
		return gamelogic.Outcome{}, err
	}
	if len(s.State) == 0 {
		x, err := s.Draws.Draw64(m.total())
		if err != nil {
			return gamelogic.Outcome{}, fmt.Errorf("draw a row: %w", err)
		}
		at = m.find(x)
	}
	drawn := m.rows[at]
	out := gamelogic.Outcome{DrawCount: len(s.Draws.Log()), DrawsDigest: s.Draws.Digest()}
	if shown == drawn.parts {
		out.Closed, out.Presentation = true, fmt.Appendf(nil, `{"id":%d,"collected":true,"events":[]}`, drawn.id)
		return out, nil
	}
	if out.Presentation, err = g.read(m, drawn.part+shown); err != nil {
		// The details would reveal the drawn row before the player has paid for it.
		if errors.Is(err, ErrUnreadable) {
			return gamelogic.Outcome{}, ErrUnreadable
		}
		return gamelogic.Outcome{}, damaged("a book of mode %s cannot be read", m.Name)
	}
	if shown+1 < drawn.parts {
		out.State, out.NextActions = encodeState(at, shown+1), []string{ActionNext}
		return out, nil
	}
	// Game.check has ruled out overflow. Only a table with a unit stake can have a remainder:
	// for the others, Open verified that every payout is whole at the minimum stake.
	winX100 := int64(drawn.payoutX100) * s.StakeMinor
	out.Closed, out.WinMinor, out.WinFraction = true, winX100/100, winX100%100*(gamelogic.FractionsPerMinor/100)
	if g.steps(drawn) > drawn.parts {
		out.Closed, out.State, out.NextActions = false, encodeState(at, drawn.parts), []string{ActionCollect}
	}
	return out, nil
}

// Replay is the same as Play, because a table has no code that could keep data between
// steps.
func (g *Game) Replay(ctx context.Context, s gamelogic.Step) (gamelogic.Outcome, error) {
	return g.Play(ctx, s)
}

// check validates a step before any draw is made.
func (g *Game) check(s *gamelogic.Step) (*mode, error) {
	m, err := g.mode(s.Mode)
	if err != nil {
		return nil, err
	}
	if s.Choice != 0 {
		return nil, fmt.Errorf("%w: a table offers no choice", gamelogic.ErrBadInput)
	}
	if err := g.manifest.CheckStake(s.StakeMinor); err != nil {
		return nil, err
	}
	if _, _, err := g.manifest.Cost(m.Mode, s.StakeMinor); err != nil {
		return nil, err
	}
	// Payouts are computed in hundredths, so 100 times the maximum win must not
	// overflow.
	if _, err := (gamelogic.Mode{Name: m.Name, MaxWinX: m.MaxWinX * 100}).MaxWinMinor(s.StakeMinor); err != nil {
		return nil, err
	}
	return m, nil
}

// position returns an open round's row and the number of parts shown so far, or zeros
// for a new round. It checks that the step's action is the one on offer.
func (g *Game) position(m *mode, s *gamelogic.Step) (at int, shown uint32, err error) {
	want := ActionPlay
	if len(s.State) > 0 {
		if at, shown, err = g.decodeState(m, s.State); err != nil {
			return 0, 0, err
		}
		want = ActionNext
		if shown == m.rows[at].parts {
			want = ActionCollect
		}
	}
	if s.Action != want {
		return 0, 0, fmt.Errorf("%w: want %q, got %q", gamelogic.ErrUnknownAction, want, s.Action)
	}
	if want != ActionCollect && (s.WonMinor != 0 || s.WonFraction != 0) {
		return 0, 0, fmt.Errorf("%w: a table pays with the last part of a round only", gamelogic.ErrBadInput)
	}
	return at, shown, nil
}

// steps returns the number of steps in a row's round.
func (g *Game) steps(r row) uint32 {
	if r.payoutX100 > 0 && g.HoldsWins() {
		return r.parts + 1
	}
	return r.parts
}

// find returns the first row whose cumulative weight exceeds x. If x is uniformly
// random, each row is selected in proportion to its weight.
func (m *mode) find(x uint64) int {
	return sort.Search(len(m.rows), func(i int) bool { return m.rows[i].upto > x })
}

// The state of an open round is encoded as a format version (u8), the index of the
// drawn row (u32), and the number of presentation parts shown so far (u32).
const (
	stateVersion = 1
	stateBytes   = 9
)

func encodeState(row int, shown uint32) []byte {
	b := binary.LittleEndian.AppendUint32([]byte{stateVersion}, uint32(row))
	return binary.LittleEndian.AppendUint32(b, shown)
}

func (g *Game) decodeState(m *mode, b []byte) (at int, shown uint32, err error) {
	if len(b) != stateBytes || b[0] != stateVersion {
		return 0, 0, fmt.Errorf("%w: %d bytes, version %d", gamelogic.ErrBadState, len(b), b[0])
	}
	n, shown := binary.LittleEndian.Uint32(b[1:]), binary.LittleEndian.Uint32(b[5:])
	if uint64(n) >= uint64(len(m.rows)) || shown == 0 || shown >= g.steps(m.rows[n]) {
		return 0, 0, fmt.Errorf("%w: part %d of row %d", gamelogic.ErrBadState, shown, n)
	}
	return int(n), shown, nil
}

// read returns a copy of one presentation.
func (g *Game) read(m *mode, at uint32) ([]byte, error) {
	p := m.parts[at]
	plain, err := g.unpack(m.blocks[p.block])
	if err != nil {
		return nil, err
	}
	return slices.Clone(plain[p.offset : p.offset+p.length]), nil
}

func (g *Game) unpack(b block) ([]byte, error) {
	if f, ok := g.from.(*File); ok && f.Err() != nil {
		return nil, f.Err() // the cached block must not stay playable alone
	}
	g.mu.Lock()
	last := g.last
	g.mu.Unlock()
	if last.block == b {
		return last.plain, nil
	}
	packed := make([]byte, b.packed)
	if err := readFull(g.from, packed, b.offset); err != nil {
		return nil, err
	}
	plain, err := g.unzip.DecodeAll(packed, make([]byte, 0, b.plain))
	if err != nil || uint32(len(plain)) != b.plain {
		return nil, damaged("the block at %d does not unpack to its %d bytes: %v", b.offset, b.plain, err)
	}
	g.mu.Lock()
	g.last = unpacked{b, plain}
	g.mu.Unlock()
	return plain, nil
}

// Close releases the decompressor. It must not be called while a step is running.
func (g *Game) Close() { g.unzip.Close() }
