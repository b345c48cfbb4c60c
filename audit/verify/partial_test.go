package verify

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// run verifies the world's nodes without a history.
func (w *world) run(cfg Config) *Report {
	w.t.Helper()
	cfg.Client, cfg.Nodes, cfg.Token, cfg.CatchUp = w.reach(), nodeNames, "t", 1
	defer cfg.Client.Close()
	r, err := Ledger(w.t.Context(), cfg)
	if err != nil {
		w.t.Fatal(err)
	}
	return r
}

func (w *world) head() uint64 { return uint64(len(w.copies["eu"].records)) }

func (w *world) deposit(id string, amountMinor int64) {
	w.apply(&wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: w.id, TransactionID: id, AmountMinor: amountMinor, Currency: "EUR"}})
}

func part(fromSeq, toSeq uint64) map[uint32]Range { return map[uint32]Range{1: {fromSeq, toSeq}} }

// interleaved has a resolved round, a round of many steps, and a second session whose
// rounds surround the end of that round. Both sessions are still open.
func interleaved(t *testing.T) *world {
	w := newWorld(t)
	lines := w.module
	w.sitAtVault()
	vault := w.module
	w.apply(w.buy(1))
	w.block("1", wallet.BlockedPlay)
	w.refund("ann", "ben")
	w.block("2", 0)
	w.apply(w.buy(2))
	w.apply(&wallet.CommitSeed{Wallet: w.id, Session: 2, Epoch: 1, Commitment: wallet.SeedCommitment([32]byte{7, 2}), Sealed: []byte{1}, KeyID: "k"})
	w.openSession()
	w.module = lines
	w.play(nil)
	w.module = vault
	w.block("3", wallet.BlockedPlay)
	w.playOn(2, 0)
	w.block("4", 0)
	w.module = lines
	w.play(nil)
	return w
}

func TestCheckpoint_AfterEveryOperationEqualsOneRun(t *testing.T) {
	w := interleaved(t)
	w.apply(&wallet.CloseSession{Wallet: w.id, Session: 1, Seed: w.seeds[1]})
	whole, path := w.run(Config{}), filepath.Join(t.TempDir(), "checkpoint")
	if !whole.OK || whole.Partial || whole.Revealed < 3 || whole.CommittedFirst != 1 {
		t.Fatalf("one run: %+v", whole)
	}
	var sum [4]int
	for seq := uint64(1); seq <= w.head(); seq++ {
		w.copies["eu"].scanned = 0
		r := w.run(Config{Checkpoint: path, Ranges: part(0, seq)})
		if c := r.Coverage[0]; !r.OK || !r.Partial || !r.CheckpointSaved || c.CheckpointSeq != seq-1 || c.FromSeq != seq || c.ToSeq != seq {
			t.Fatalf("up to %d: %+v", seq, r)
		}
		if n := w.copies["eu"].scanned; n > 3 {
			t.Errorf("the node scanned %d records to verify sequence %d", n, seq)
		}
		sum = [4]int{sum[0] + r.Replayed, sum[1] + r.Revealed, sum[2] + r.CommittedFirst, sum[3] + r.DrawnAtOpening}
	}
	if want := [4]int{whole.Replayed, whole.Revealed, whole.CommittedFirst, whole.DrawnAtOpening}; sum != want {
		t.Errorf("the runs counted %v together, one run %v", sum, want)
	}
	if r := w.run(Config{Checkpoint: path}); !r.OK || r.Coverage[0].FromSeq != 0 || r.Coverage[0].CheckpointSeq != w.head() {
		t.Errorf("with nothing new: %+v", r)
	}
}

func TestRange_StartsAnywhere(t *testing.T) {
	w := interleaved(t)
	steps := 0
	for seq := w.head(); seq > 0; seq-- {
		if op, _ := wallet.DecodeOp(w.copies["eu"].records[seq-1].Input); op.Kind() == wallet.KindPlay {
			steps++
		}
		r := w.run(Config{Ranges: part(seq, 0)})
		if c := r.Coverage[0]; !r.OK || r.Partial != (seq > 1) || c.FromSeq != seq || r.Replayed+c.StepsNotReplayed != steps {
			t.Fatalf("from %d, with %d steps: %+v", seq, steps, r)
		}
	}
	for _, beyond := range []map[uint32]Range{part(w.head()+1, 0), part(1, w.head()+1), {2: {}}} {
		if r := w.run(Config{Ranges: beyond}); r.OK || check.Count(r.Found, check.Untold) != 1 {
			t.Errorf("%v does not exist: %+v", beyond, r)
		}
	}
	for i, name := range nodeNames {
		w.depositAt(name, "t2", int64(1+i/2))
		w.depositAt(name, "t3", 1)
	}
	if r := w.run(Config{Ranges: part(9, w.head()-1)}); r.OK || r.Shards[0].HashEqual {
		t.Errorf("a replica diverges in the range: %+v", r)
	}
	c := w.reach()
	defer c.Close()
	node, _ := c.Node("eu", "t")
	for _, seqs := range [][]uint64{{0}, {2, 2}, {9}, make([]uint64, maxContextRecords+1)} {
		if _, err := node.ReplayRange(t.Context(), 1, 9, 0, seqs); client.CodeOf(err) != "invalid" {
			t.Errorf("a bad context of %d records: %v", len(seqs), err)
		}
	}
}

// repeat appends a copy of an earlier operation, with a correct hash chain.
func (n *memoryNode) repeat(t *testing.T, seq int) {
	r, last := n.records[seq-1], n.records[len(n.records)-1]
	const seqOffset = 5 // after the result's version, kind, effect, empty code and epoch
	if r.Result[seqOffset] != byte(seq) {
		t.Fatal("the encoding of results has changed")
	}
	r.Seq, r.Prev = last.Seq+1, wallet.ChainHash(last.Prev, last.Leaf)
	r.Result = slices.Concat(r.Result[:seqOffset], binary.AppendUvarint(nil, r.Seq), r.Result[seqOffset+1:])
	r.Leaf = wallet.Leaf(1, r.Epoch, r.Seq, wallet.Commitment(r.Salt, r.Input, r.Result))
	n.records = append(slices.Clip(n.records), r)
}

func TestCheckpoint_LosesNoCheck(t *testing.T) {
	w := newWorld(t)
	w.openSession()  // 6
	w.closeSession() // 7
	w.openSession()  // 8
	w.play(func(p *wallet.Play) { p.WinMinor++ })
	honest, path := w.copies["eu"].records, filepath.Join(t.TempDir(), "checkpoint")
	if r := (&memoryNode{honest}).verify(t, Config{Checkpoint: path}); !r.CheckpointSaved {
		t.Fatalf("%+v", r)
	}
	for seq, want := range map[int]string{4: check.Arithmetic, 5: check.Duplicated, 6: check.Duplicated, 7: check.Order, 9: check.Duplicated} {
		node := &memoryNode{honest}
		node.repeat(t, seq)
		whole, resumed := node.verify(t, Config{}), node.verify(t, Config{Checkpoint: path})
		if check.Count(whole.Found, want) == 0 || whole.Duplicated > 1 || !slices.Equal(whole.Found, resumed.Found) || resumed.CheckpointSaved {
			t.Errorf("operation %d twice: want %s from both runs, got %v and %v", seq, want, whole.Found, resumed.Found)
		}
	}
	w.closeSession()
	if r := (&memoryNode{w.copies["eu"].records}).verify(t, Config{Checkpoint: path}); r.ReplayMismatch != 1 || r.Found[0].Seq != 9 {
		t.Errorf("a false win before the checkpoint, whose seed is revealed after it: %v", r.Found)
	}
}

func TestCheckpoint_DetectsAnotherHistory(t *testing.T) {
	w, path := newWorld(t), filepath.Join(t.TempDir(), "checkpoint")
	w.deposit("t2", 100)
	original := w.copies["eu"].records
	w.run(Config{Checkpoint: path})
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rewind := func(seq int) {
		for _, name := range nodeNames {
			w.copies[name] = replayed(t, &copyOf{shard: wallet.New(), records: slices.Clone(original[:seq])})
		}
	}
	restore := func() { w.apply(&wallet.NewEpoch{Cluster: "restored", Epoch: 2}) }
	for name, change := range map[string]func(){
		"cut short":               func() {},
		"rewritten":               func() { w.deposit("t2", 999) },
		"rewritten and continued": func() { w.deposit("t2", 999); w.deposit("t3", 1) },
		"restored":                func() { restore(); w.deposit("t2", 100) },
	} {
		rewind(5)
		change()
		r := w.run(Config{Checkpoint: path})
		if r.OK || r.Found[0].Check != check.Chain || !strings.Contains(r.Found[0].Detail, `cluster "c", epoch 1`) || r.Coverage[0].CheckpointSeq != 0 {
			t.Errorf("%s: %+v", name, r)
		}
		if after, _ := os.ReadFile(path); !bytes.Equal(before, after) {
			t.Fatalf("%s: the checkpoint was replaced", name)
		}
	}
	rewind(6)
	restore()
	w.copies["ap"] = replayed(t, &copyOf{shard: wallet.New(), records: original[:3]})
	if r := w.run(Config{Checkpoint: path}); !r.OK || !r.Coverage[0].Recovered || r.Shards[0].Replicas != 2 {
		t.Errorf("restored after the checkpoint, with a lagging replica: %+v", r)
	}

	flip := func(text string) []byte {
		b := slices.Clone(before)
		b[bytes.Index(b, []byte(text))] ^= 1
		return b
	}
	for name, content := range map[string][]byte{"empty": nil, "truncated": before[:len(before)-9], "flipped": flip(w.id.String()), "another file": []byte("{}")} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Ledger(t.Context(), Config{Copies: []Node{&memoryNode{original}}, Checkpoint: path}); !errors.Is(err, ErrBadCheckpoint) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLedger_ContinuesBehindAWrittenOffRange(t *testing.T) {
	w := interleaved(t)
	records := w.copies["eu"].records
	lose := func(lost Range) {
		w.lost = []Range{lost}
		for _, c := range w.copies {
			c.records = slices.Clone(records)
			copy(c.records[lost.FromSeq-1:lost.ToSeq], make([]journal.Record, len(records)))
		}
	}
	for seq := uint64(1); seq+2 < w.head(); seq++ {
		lose(Range{seq, seq + 2})
		r := w.run(Config{})
		if c := r.Coverage[0]; r.OK || len(r.Found) != 1 || r.Found[0].Check != check.WrittenOff || !slices.Equal(c.WrittenOff, w.lost) || c.ToSeq != w.head() {
			t.Fatalf("without %v: %+v", w.lost, r)
		}
	}
	lose(Range{7, 9})
	gap := journal.Range{First: 7, Last: 9}
	w.makeUnreadable(gap, &journal.MissingError{Shard: 1, Range: gap, WrittenOff: true})
	if _, err := w.export(2); err == nil || !strings.Contains(err.Error(), "written off") {
		t.Errorf("a round whose session was opened in the range: %v", err)
	}
	if _, err := w.export(3); err != nil {
		t.Errorf("a round behind the range: %v", err)
	}
	path := filepath.Join(t.TempDir(), "checkpoint")
	w.run(Config{Checkpoint: path})
	if r := w.run(Config{Checkpoint: path}); !r.OK || !r.Partial || !slices.Equal(r.Coverage[0].WrittenOff, w.lost) {
		t.Errorf("the checkpoint must remember the range: %+v", r)
	}
	w.play(func(p *wallet.Play) { p.WinMinor++ })
	if r := w.run(Config{}); r.ReplayMismatch != 1 {
		t.Errorf("a false win behind the range: %v", r.Found)
	}
}
