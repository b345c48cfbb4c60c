package table_test

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/testkit/tier"
)

// withHole writes a sparse copy of a table, whose content follows a hole after the header.
func withHole(t *testing.T, file []byte, holeBytes uint64) string {
	t.Helper()
	const headerBytes, blockBytes = 32, 16
	le := binary.LittleEndian
	indexAt := le.Uint64(file[16:])
	var index struct {
		Modes []struct {
			Blocks   int
			BlocksAt int `json:"blocks_at"`
		}
	}
	if err := json.Unmarshal(file[indexAt:], &index); err != nil {
		t.Fatal(err)
	}
	for _, m := range index.Modes {
		for b := range slices.Chunk(file[m.BlocksAt:][:m.Blocks*blockBytes], blockBytes) {
			le.PutUint64(b, le.Uint64(b)+holeBytes)
		}
	}
	const key = `_at":`
	moved := regexp.MustCompile(key+`\d+`).ReplaceAllFunc(file[indexAt:], func(field []byte) []byte {
		at, _ := strconv.ParseUint(string(field[len(key):]), 10, 64)
		return strconv.AppendUint([]byte(key), at+holeBytes, 10)
	})
	le.PutUint64(file[16:], indexAt+holeBytes)
	le.PutUint64(file[24:], uint64(len(moved)))
	f, err := os.Create(filepath.Join(t.TempDir(), "game.table"))
	if err != nil {
		t.Fatal(err)
	}
	_, headerErr := f.Write(file[:headerBytes])
	_, err = f.WriteAt(slices.Concat(file[headerBytes:indexAt], moved), int64(headerBytes+holeBytes))
	if err := errors.Join(headerErr, err, f.Close()); err != nil {
		t.Fatal(err)
	}
	return f.Name()
}

func TestLong_OffsetsBeyond32Bits(t *testing.T) {
	tier.Long(t)
	file := formatTwo(t, content(t), true)
	par, err := gate.TablePAR(open(t, file))
	sheet, jsonErr := json.Marshal(par)
	f, openErr := table.OpenFile(t.Context(), withHole(t, file, 1<<32))
	if err := errors.Join(err, jsonErr, openErr); err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if report, err := gate.Check(t.Context(), gate.Config{Table: f, PAR: sheet, Rounds: 500, Seed: 1}); err != nil || !report.Passed() {
		t.Errorf("check: %v, %+v", err, report)
	}
}
