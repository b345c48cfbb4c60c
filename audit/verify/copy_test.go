package verify

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// TestLedger_Copies: a verdict on copies is the one on the nodes, but that
// sealed seeds stay sealed.
func TestLedger_Copies(t *testing.T) {
	w := played(t)
	r, err := w.copyOut()
	if err != nil {
		t.Fatal(err)
	}
	if !r.OK || r.Replayed != 0 || r.Unrevealed == 0 || r.Acknowledged == 0 || r.Shards[0].Replicas != 3 {
		t.Errorf("report %+v", r)
	}
	steps := r.Unrevealed + r.Revealed
	w.closeSession()
	if r, err = w.copyOut(); err != nil || !r.OK || r.Revealed != steps || r.Unrevealed != 0 {
		t.Errorf("after the session was closed: %+v, %v", r, err)
	}
}

// TestLedger_CopiesDiffer: a replica that says something else is seen, although
// those that say the same are read once.
func TestLedger_CopiesDiffer(t *testing.T) {
	w := played(t)
	other := w.copies["ap"]
	last := &other.records[len(other.records)-1]
	last.Result = bytes.Clone(last.Result)
	last.Result[len(last.Result)-1] ^= 1
	r, err := w.copyOut()
	if err != nil || r.OK || r.Shards[0].HashEqual {
		t.Errorf("%+v, %v", r, err)
	}
}

// TestOpenCopies_Damaged: files that are not whole are refused, not judged.
func TestOpenCopies_Damaged(t *testing.T) {
	w := played(t)
	c := w.reach()
	defer c.Close()
	node, err := c.Node("eu", "t")
	if err != nil {
		t.Fatal(err)
	}
	packer, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	// damage changes the head or the part of a copy that is whole.
	for name, damage := range map[string]func(head string, part []byte) (string, []byte){
		"part cut short": func(head string, part []byte) (string, []byte) { return head, part[:len(part)-20] },
		"another part":   func(head string, _ []byte) (string, []byte) { return head, packer.EncodeAll([]byte("x"), nil) },
		"no part":        func(head string, _ []byte) (string, []byte) { return head, nil },
		"head cut short": func(head string, part []byte) (string, []byte) { return head[:len(head)-20], part },
		"newer": func(head string, part []byte) (string, []byte) {
			return strings.Replace(head, `"schema": 2`, `"schema": 3`, 1), part
		},
		"unknown field": func(head string, part []byte) (string, []byte) {
			return strings.Replace(head, `"node"`, `"knot"`, 1), part
		},
		"nothing in head": func(_ string, part []byte) (string, []byte) { return "", part },
	} {
		dir := t.TempDir()
		if err := Copy(t.Context(), dir, node); err != nil {
			t.Fatal(err)
		}
		if r, err := w.verifyCopies(dir); err != nil || !r.OK {
			t.Fatalf("%+v, %v", r, err)
		}
		headPath := filepath.Join(dir, "eu"+copySuffix)
		found, err := filepath.Glob(filepath.Join(dir, partsDir, "*"))
		if err != nil || len(found) != 1 {
			t.Fatal(found, err)
		}
		head, err1 := os.ReadFile(headPath)
		part, err2 := os.ReadFile(found[0])
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		bad, broken := damage(string(head), part)
		err = errors.Join(os.WriteFile(headPath, []byte(bad), 0o600), os.WriteFile(found[0], broken, 0o600))
		if broken == nil {
			err = errors.Join(err, os.Remove(found[0]))
		}
		if err != nil {
			t.Fatal(err)
		}
		if r, err := w.verifyCopies(dir); !errors.Is(err, ErrBadCopy) {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
}

// FuzzCutEntry: no bytes make the reader of parts fail otherwise than it says.
func FuzzCutEntry(f *testing.F) {
	f.Add([]byte("short"))
	f.Add(make([]byte, 116))
	f.Add(bytes.Repeat([]byte{0xff}, 130))
	f.Fuzz(func(t *testing.T, b []byte) {
		for len(b) > 0 {
			e, rest, err := cutEntry(b)
			if err != nil {
				return
			}
			again, err := appendEntry(nil, e)
			if err != nil || !bytes.Equal(again, b[:len(b)-len(rest)]) {
				t.Fatalf("%x is written again as %x, %v", b[:len(b)-len(rest)], again, err)
			}
			b = rest
		}
	})
}
