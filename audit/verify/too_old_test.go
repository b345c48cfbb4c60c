package verify

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// editLastRecord changes the last record of every replica. With rehash, the chain stays intact.
func (w *world) editLastRecord(edit func(*journal.Record), rehash bool) {
	for _, c := range w.copies {
		r := &c.records[len(c.records)-1]
		r.Input, r.Result = slices.Clone(r.Input), slices.Clone(r.Result)
		if edit(r); rehash {
			c.forged, r.Leaf = true, wallet.Leaf(1, r.Epoch, r.Seq, wallet.Commitment(r.Salt, r.Input, r.Result))
		}
	}
}

func TestLedger_TooOldToJudge(t *testing.T) {
	newKind := func(r *journal.Record) { r.Input[0] = 250 }
	for name, c := range map[string]struct {
		edit             func(*journal.Record)
		corrupt, cheated bool
	}{
		"operation":      {edit: newKind},
		"field":          {edit: func(r *journal.Record) { r.Input = append(r.Input, 250, 1) }},
		"result":         {edit: func(r *journal.Record) { r.Result[0] = 250 }},
		"algorithm":      {edit: func(r *journal.Record) { r.Input[len(r.Input)-1] = 3 }},
		"corruption":     {edit: newKind, corrupt: true},
		"an earlier lie": {edit: newKind, cheated: true},
	} {
		w := newWorld(t)
		w.openSession()
		w.play(func(p *wallet.Play) {
			if c.cheated {
				p.WinMinor++
			}
		})
		w.apply(&wallet.CloseSession{Wallet: w.id, Session: 1, Seed: w.seeds[1]})
		w.openSession()
		w.editLastRecord(c.edit, !c.corrupt)
		r, err := w.verify()
		succeed(t, err)
		accuses := check.Count(r.Found, check.Untold) < len(r.Found) || !r.balanced()
		if r.OK || r.TooOld == c.corrupt || accuses != (c.corrupt || c.cheated) {
			t.Errorf("%s: ok %t, too old %t: %v", name, r.OK, r.TooOld, r.Found)
		}
	}
}

func TestLedger_PassesALaterActivation(t *testing.T) {
	w := newWorld(t)
	w.apply(&wallet.Activate{Version: wallet.Version})
	w.editLastRecord(func(r *journal.Record) { r.Input = wallet.EncodeOp(&wallet.Activate{Version: wallet.Version + 1}) }, true)
	if r, err := w.verify(); err != nil || !r.OK {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestProof_TooOldToJudge(t *testing.T) {
	h := newHouse(t, samples[0])
	file := h.find()
	list := h.drafts(file)
	honest, err := json.Marshal(h.sign(file, list))
	succeed(t, err)
	list[1].op.(*wallet.OpenSession).Algorithm = 3
	newer, err := json.Marshal(h.sign(file, list))
	succeed(t, err)
	if _, err := checkProof(newer, pinned); !errors.Is(err, record.ErrTooOld) {
		t.Errorf("a newer algorithm: %v", err)
	}
	proved, err := checkProof(honest, pinned)
	succeed(t, err)
	unsigned, err := json.Marshal(proved.Round)
	succeed(t, err)
	for head, tooOld := range map[string]bool{`"schema":2`: true, `"schema":1,"later":1`: true, `"schema":0`: false, `"schema":"1"`: false} {
		edit := func(text []byte) []byte { return bytes.Replace(text, []byte(`"schema":1`), []byte(head), 1) }
		_, proofErr := checkProof(edit(honest), pinned)
		_, recordErr := record.Parse(edit(unsigned))
		for _, err := range []error{proofErr, recordErr} {
			if err == nil || errors.Is(err, record.ErrTooOld) != tooOld {
				t.Errorf("%s: %v", head, err)
			}
		}
	}
}
