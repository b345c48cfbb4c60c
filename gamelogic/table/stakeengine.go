package table

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"math/big"
	"os"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
)

// ImportError describes invalid content and its location.
type ImportError struct {
	File string
	Line int // 1-based; 0 if the error concerns the whole file
	Err  error
}

func (e *ImportError) Error() string {
	if e.Line > 0 {
		return fmt.Sprintf("%s, line %d: %v", e.File, e.Line, e.Err)
	}
	return fmt.Sprintf("%s: %v", e.File, e.Err)
}

// Unwrap returns the cause.
func (e *ImportError) Unwrap() error { return e.Err }

func wrong(file string, line int, format string, args ...any) error {
	return &ImportError{File: file, Line: line, Err: fmt.Errorf(format, args...)}
}

// ImportConfig specifies the content to import and the release to create.
type ImportConfig struct {
	// Content holds index.json and the files that it lists, in the format published by
	// Stake Engine's math-sdk (see rgs_docs/data_format in its documentation).
	Content fs.FS
	// ID, Release and Name are written to the manifest. The content does not include
	// them.
	ID, Release, Name string
	// Family and Variant must be both set or both empty.
	Family, Variant string
	// UnitStake lets the table be played at any stake. Without it,
	// only stakes at which every cost and payout is a whole amount are accepted.
	UnitStake bool
	// HoldWins keeps a winning round open, with its win in escrow, until ActionCollect.
	HoldWins bool
	// Progress, if not nil, is called with how many of a mode's precomputed rounds
	// have been read, and their total.
	Progress func(mode string, done, total uint64)
}

// maxBook is the maximum length of a line in a books file, which holds one precomputed
// round per line.
const maxBook = 16 << 20

// maxModes is a manifest's limit. maxNameBytes keeps the original names within maxIndex.
const (
	maxModes     = 32
	maxNameBytes = 4096
)

// sourceStakeEngine is the Source of tables imported from Stake Engine.
const sourceStakeEngine = "stake-engine"

type engineIndex struct {
	Modes []engineMode `json:"modes"`
}

type engineMode struct {
	Name    string      `json:"name"`
	Cost    json.Number `json:"cost"`
	Events  string      `json:"events"`
	Weights string      `json:"weights"`
}

// Import converts published content to a table and writes it atomically to path. It
// returns an *ImportError if the content is invalid.
func Import(path string, cfg ImportConfig) error {
	return durable.Write(path, 0o644, func(f *os.File) error { return importTo(f, cfg) })
}

func importTo(file *os.File, cfg ImportConfig) error {
	index, err := readEngineIndex(cfg.Content)
	if err != nil {
		return err
	}
	manifest := &gamelogic.Manifest{
		Version: 1, ID: cfg.ID, Release: cfg.Release, Name: cfg.Name, Family: cfg.Family, Variant: cfg.Variant,
		MaxDraws: gamelogic.MaxDraws, MaxState: stateBytes,
		Actions: actions(cfg.HoldWins),
	}
	if err := checkRelease(*manifest); err != nil {
		return err
	}
	w, err := newWriter(file)
	if err != nil {
		return err
	}
	// Costs and payouts are in hundredths of the stake. Find the smallest stake that
	// makes all of them whole minor units.
	common := uint64(100)
	for i, name := range modeNames(index.Modes) {
		x := index.Modes[i]
		w.needFormatTwo(cfg.HoldWins || name != simpleName(x.Name))
		mode, rows, err := importMode(w, cfg, gamelogic.Mode{ID: uint32(i), Name: name}, x)
		if err != nil {
			return err
		}
		manifest.Modes = append(manifest.Modes, mode)
		common = gcd(common, uint64(mode.CostX100))
		for _, r := range rows {
			common = gcd(common, r.payoutX100)
		}
		if err := w.mode(mode.Name, x.Name, rows); err != nil {
			return err
		}
	}
	manifest.StakeMultipleMinor = int64(100 / common)
	if cfg.UnitStake {
		manifest.UnitStake, manifest.StakeMultipleMinor = 100, 1
	}
	header, err := w.finish(manifest, sourceStakeEngine)
	if err != nil {
		return err
	}
	if _, err := gamelogic.ParseManifest(w.index.Manifest); err != nil {
		return wrong("index.json", 0, "produces an invalid manifest: %w", err)
	}
	if _, err := file.WriteAt(header, 0); err != nil {
		return fmt.Errorf("write table: %w", err)
	}
	return nil
}

// checkRelease validates the release's names up front, because reading the precomputed
// rounds can take minutes.
func checkRelease(manifest gamelogic.Manifest) error {
	manifest.StakeMultipleMinor = 1
	manifest.Modes = []gamelogic.Mode{{Name: "base", CostX100: 100, RTP: "0.5", HitFrequency: "0.5", MaxWinX: 1}}
	text, err := json.Marshal(&manifest)
	if err == nil {
		_, err = gamelogic.ParseManifest(text)
	}
	if err != nil {
		return fmt.Errorf("id, version, name, family and variant of the release: %w", err)
	}
	return nil
}

func gcd(a, b uint64) uint64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

func readEngineIndex(content fs.FS) (*engineIndex, error) {
	const name = "index.json"
	file, err := content.Open(name)
	if err != nil {
		return nil, wrong(name, 0, "cannot be read: %w", err)
	}
	defer func() { _ = file.Close() }() // it was only read
	raw, err := textfile.Read(file)
	if err != nil {
		return nil, wrong(name, 0, "cannot be read: %w", err)
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	var index engineIndex
	if err := dec.Decode(&index); err != nil {
		return nil, wrong(name, lineOf(raw, dec, err), "%w", err)
	}
	if _, err := dec.Token(); err != io.EOF {
		return nil, wrong(name, 0, "has more than one JSON value")
	}
	if len(index.Modes) == 0 {
		return nil, wrong(name, 0, "lists no modes")
	}
	if len(index.Modes) > maxModes {
		return nil, wrong(name, 0, "lists %d modes: at most %d", len(index.Modes), maxModes)
	}
	for i := range index.Modes {
		x := &index.Modes[i]
		switch {
		case x.Name == "" || x.Cost == "" || x.Events == "" || x.Weights == "":
			return nil, wrong(name, 0, "mode %d needs name, cost, events and weights", i+1)
		case len(x.Name) > maxNameBytes:
			return nil, wrong(name, 0, "the name of mode %d has %d bytes: at most %d", i+1, len(x.Name), maxNameBytes)
		case slices.ContainsFunc(index.Modes[:i], func(y engineMode) bool { return y.Name == x.Name }):
			return nil, wrong(name, 0, "lists mode %q twice", x.Name)
		}
		x.Events, x.Weights = strings.TrimPrefix(x.Events, "./"), strings.TrimPrefix(x.Weights, "./")
	}
	return &index, nil
}

// importMode reads a mode's weight table. It then streams the mode's precomputed
// rounds (books) and matches each to its row in that table.
func importMode(w *writer, cfg ImportConfig, mode gamelogic.Mode, x engineMode) (gamelogic.Mode, []entry, error) {
	cost, ok := new(big.Rat).SetString(x.Cost.String())
	if ok {
		cost.Mul(cost, big.NewRat(100, 1))
	}
	if !ok || !cost.IsInt() || cost.Sign() <= 0 || cost.Cmp(big.NewRat(1e7, 1)) > 0 {
		return mode, nil, wrong("index.json", 0, "mode %q costs %q: a cost must be above 0 and at most 100000, with at most two decimals", x.Name, x.Cost)
	}
	mode.CostX100 = cost.Num().Int64()
	rows, err := readWeights(cfg.Content, x.Weights)
	if err != nil {
		return mode, nil, err
	}
	if err := readBooks(w, cfg, mode.Name, x, rows); err != nil {
		return mode, nil, err
	}
	sum := exact(len(rows), mode.CostX100, func(at int) Prize { return Prize{rows[at].payoutX100, rows[at].weight} })
	w.needFormatTwo(!fitsFormatOne(len(rows), sum.TotalWeight))
	mode.RTP, mode.HitFrequency = decimal(sum.RTP), decimal(sum.HitFrequency)
	most := sum.Prizes[len(sum.Prizes)-1].PayoutX100
	// Rows with zero weight are never drawn, so they must not raise the declared
	// maximum win.
	rows = slices.DeleteFunc(rows, func(e entry) bool { return e.weight == 0 && e.payoutX100 > most })
	mode.MaxWinX = int64(min(max((most+99)/100, 1), math.MaxInt64/100))
	if sum.RTP.Sign() == 0 || sum.RTP.Cmp(big.NewRat(1, 1)) > 0 {
		return mode, nil, wrong(x.Weights, 0, "mode %q returns %s of what it costs: the RTP must be above 0 and at most 1", x.Name, mode.RTP)
	}
	return mode, rows, nil
}

// decimal formats r with the precision used in manifests.
func decimal(r *big.Rat) string { return r.FloatString(12) }

// readWeights reads a mode's weight table, in which each line holds a round's ID,
// weight and payout.
func readWeights(content fs.FS, name string) ([]entry, error) {
	f, err := content.Open(name)
	if err != nil {
		return nil, wrong(name, 0, "cannot be read: %w", err)
	}
	defer func() { _ = f.Close() }()
	var rows []entry
	var total uint64
	seen := map[uint64]int{}
	lines := bufio.NewScanner(textfile.NewReader(f))
	lines.Split(anyLine)
	var form sheet
	for n := 1; lines.Scan(); n++ {
		var v [3]uint64
		cells, ok := form.row(lines.Text())
		unreadable := textfile.CheckLine(lines.Bytes())
		switch {
		case unreadable != nil && (len(cells) > 0 || !errors.Is(unreadable, textfile.ErrNotUTF8)): // a title may have any accents
			return nil, wrong(name, n, "%w", unreadable)
		case !ok:
			return nil, wrong(name, n, "has %d cells instead of id, weight and payout", len(cells))
		case len(cells) == 0:
			continue
		}
		for i, c := range cells {
			if v[i], err = whole(c); err != nil {
				return nil, wrong(name, n, "cell %d is %.40q: an unsigned 64-bit number is required", i+1, c)
			}
		}
		if first, twice := seen[v[0]]; twice {
			return nil, wrong(name, n, "id %d already appears in line %d", v[0], first)
		}
		if total += v[1]; total < v[1] {
			return nil, wrong(name, n, "the total weight exceeds the 64-bit range")
		}
		if v[2] > 1e9 {
			return nil, wrong(name, n, "a payout of %d hundredths: at most 1,000,000,000", v[2])
		}
		if len(rows) == maxRows {
			return nil, wrong(name, n, "more than %d rows", maxRows)
		}
		seen[v[0]] = n
		rows = append(rows, entry{id: v[0], weight: v[1], payoutX100: v[2]})
	}
	if err := lines.Err(); err != nil {
		return nil, wrong(name, 0, "cannot be read: %w", err)
	}
	if total == 0 {
		return nil, wrong(name, 0, "has no row with a weight")
	}
	return rows, nil
}

// openBooks returns a reader for a books file, which may be zstd-compressed. The
// caller must call done after the last read.
func openBooks(f io.Reader) (text io.Reader, done func(), err error) {
	in := bufio.NewReader(f)
	const magic, skippable = "\x28\xb5\x2f\xfd", "\x2a\x4d\x18" // pzstd starts with a skippable frame
	if head, err := in.Peek(len(magic)); err != nil || string(head) != magic && string(head[1:]) != skippable {
		return textfile.NewReader(in), func() {}, nil //nolint:nilerr // too short to be compressed; the next read reports any error
	}
	unzip, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, nil, err
	}
	return textfile.NewReader(unzip), unzip.Close, nil
}

// unreadableBooks explains why a books file could not be read from a line on.
func unreadableBooks(file string, line int, read uint64, err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return wrong(file, 0, "ends early, after %d books: copy it again", read)
	case errors.Is(err, bufio.ErrTooLong):
		return wrong(file, line, "is longer than %d MiB, the limit for a book: each line must hold one book", maxBook>>20)
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return wrong(file, 0, "is damaged, or needs a zstd window above %d MiB: compress it again without --long", zstd.MaxWindowSize>>20)
	}
	return wrong(file, 0, "cannot be read after %d books: %w", read, err)
}

// readBooks reads a mode's precomputed rounds (books), writes their presentations to
// w, and records their locations in rows.
func readBooks(w *writer, cfg ImportConfig, mode string, x engineMode, rows []entry) error {
	f, err := cfg.Content.Open(x.Events)
	if err != nil {
		return wrong(x.Events, 0, "cannot be read: %w", err)
	}
	defer func() { _ = f.Close() }()
	text, done, err := openBooks(f)
	if err != nil {
		return wrong(x.Events, 0, "cannot be unpacked: %w", err)
	}
	defer done()
	byID := make(map[uint64]int, len(rows))
	for i, r := range rows {
		byID[r.id] = i
	}
	lines := bufio.NewScanner(text)
	lines.Buffer(make([]byte, 0, 1<<20), maxBook)
	read, n := uint64(0), 1
	for ; lines.Scan(); n++ {
		if lines.Err() != nil {
			break // the last line is truncated; the error is reported below
		}
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		if err := textfile.CheckLine(lines.Bytes()); err != nil {
			return wrong(x.Events, n, "%w", err)
		}
		book, err := parseBook(lines.Bytes())
		if err != nil {
			return wrong(x.Events, n, "%w", err)
		}
		i, known := byID[uint64(*book.ID)]
		switch {
		case !known:
			return wrong(x.Events, n, "book %d has no row in %s", *book.ID, x.Weights)
		case rows[i].parts > 0:
			return wrong(x.Events, n, "book %d appears twice", *book.ID)
		case rows[i].payoutX100 != uint64(*book.Payout):
			return wrong(x.Events, n, "book %d pays %d, but its row in %s pays %d", *book.ID, *book.Payout, x.Weights, rows[i].payoutX100)
		}
		parts, fragmented, err := book.split()
		if err != nil {
			return wrong(x.Events, n, "%w", err)
		}
		w.needFormatTwo(fragmented)
		if rows[i].part, rows[i].parts, err = w.add(parts); err != nil {
			return err
		}
		read++
		if cfg.Progress != nil && (read%4096 == 0 || read == uint64(len(rows))) {
			cfg.Progress(mode, read, uint64(len(rows)))
		}
	}
	if err := lines.Err(); err != nil {
		return unreadableBooks(x.Events, n, read, err)
	}
	for _, r := range rows {
		if r.parts == 0 {
			return wrong(x.Events, 0, "has no book %d, which %s lists", r.id, x.Weights)
		}
	}
	return nil
}
