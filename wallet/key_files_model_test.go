package wallet_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// keyModel runs the same operations on a shard that keeps all its keys, and on one that moves them
// to tiny files. Their sequences stay equal, so that whole results can be compared.
type keyModel struct {
	t             tb
	r             *rand.Rand
	kept, subject *world
	// released keeps the reference at ledger version 10, and the run within the 124 days.
	released bool
	contents [][]byte
	inFiles  map[wallet.ID]filedKey
	// queue holds the operations that have been checked but not applied.
	queue []*wallet.CheckedOp
	// draft is a key file that has been made but not committed.
	draft *wallet.OffloadKeys
	met   map[string]int
}

type filedKey struct {
	record []byte
	file   int
}

func (m *keyModel) both(ops ...wallet.Op) { m.kept.must(ops...); m.subject.must(ops...) }

// alone applies an operation to the subject, and one without effect to the reference.
func (m *keyModel) alone(op wallet.Op) {
	m.subject.must(op)
	m.kept.must(&wallet.Operator{Operator: "filler"})
}

func (m *keyModel) complete(check *wallet.KeyCheck) *wallet.KeyCheck {
	for _, key := range slices.Clone(check.Unused) {
		if filed, ok := m.inFiles[key]; ok {
			check.Use(wallet.KeyRecord{Key: key, Record: filed.record})
		}
	}
	return check
}

// offload commits the drafted file, whatever has happened since it was made, and drafts the next one.
func (m *keyModel) offload() {
	if m.draft != nil {
		content := m.subject.s.NextKeyFile(m.draft.File.Keys)
		m.alone(m.draft)
		for _, r := range wallet.KeyRecords(content) {
			m.inFiles[r.Key] = filedKey{r.Record, len(m.contents)}
		}
		m.contents, m.draft = append(m.contents, content), nil
	}
	if count := m.subject.s.KeysToOffload(uint32(1 + m.r.IntN(6))); count > 0 {
		m.draft = &wallet.OffloadKeys{File: wallet.KeyFile{Keys: count, Digest: sha256.Sum256(m.subject.s.NextKeyFile(count))}}
	}
}

func (m *keyModel) propose(op wallet.Op) {
	m.queue = append(m.queue, &wallet.CheckedOp{Op: op, Check: *m.complete(m.subject.s.CheckKeys(op))})
}

// applyOne applies any of the queued operations. A stale one must change nothing, and is checked again.
func (m *keyModel) applyOne() {
	i := m.r.IntN(len(m.queue))
	checked := m.queue[i]
	m.queue = slices.Delete(m.queue, i, i+1)
	op, view := checked.Op, m.subject.s.WithCheck(&checked.Check)
	if m.subject.s.Covers(&checked.Check) {
		want, wantErr := m.kept.s.DecidedCash(op)
		if got, err := view.DecidedCash(op); !reflect.DeepEqual(got, want) || !reflect.DeepEqual(err, wantErr) {
			m.t.Fatalf("the leader decides %+v with %+v, %v; want %+v, %v", op, got, err, want, wantErr)
		}
	}
	got := m.subject.apply(checked)[0]
	if got.Code == wallet.CodeStaleEvaluation {
		m.met["stale"]++
		m.propose(op)
		return
	}
	want := m.kept.apply(op)[0]
	if got.Hash, got.Salt = want.Hash, want.Salt; !reflect.DeepEqual(got, want) {
		m.t.Fatalf("%s %+v: got %+v, want %+v", op.Kind(), op, got, want)
	}
	if slices.ContainsFunc(checked.Check.Found, func(r wallet.KeyRecord) bool { return m.inFiles[r.Key].record != nil }) {
		outcome := string(got.Code)
		if got.Effect == wallet.Applied {
			outcome = map[bool]string{true: "repeat", false: "applied"}[got.Repeat]
		}
		m.met[fmt.Sprint(op.Kind(), " ", outcome)]++
	}
}

func (m *keyModel) lookUp(id wallet.ID, txn string) {
	check := m.complete(m.subject.s.CheckTransaction(operator, id, txn))
	want := m.kept.s.FindTransaction(operator, id, txn)
	if got := m.subject.s.WithCheck(check).FindTransaction(operator, id, txn); got != want {
		m.t.Fatalf("the look-up of %s found %+v, want %+v", txn, got, want)
	}
	m.met[fmt.Sprint("fate ", want.Fate)]++
}

// rebuildFiles compares each file that has records with what the journal yields.
func (m *keyModel) rebuildFiles(fromSeq uint64) {
	for number, want := range m.contents {
		b := m.subject.s.RebuildKeyFile(number, func(key wallet.ID) (bool, error) {
			filed, ok := m.inFiles[key]
			return ok && filed.file < number, nil
		})
		if b == nil || b.FirstSeq < fromSeq {
			continue
		}
		for _, r := range m.subject.records[b.FirstSeq-1:] {
			if b.Full() {
				break
			}
			if err := b.Add(r.Input, r.Result); err != nil {
				m.t.Fatalf("record %d: %v", r.Seq, err)
			}
		}
		if got, err := b.Content(); err != nil || !bytes.Equal(got, want) {
			m.t.Fatalf("rebuild file %d: %v", number, err)
		}
		m.met["rebuilt"]++
	}
}

// runKeyModel starts with ids from before version 5, plays at version 10, and upgrades under way.
func runKeyModel(t tb, seed uint64, met map[string]int) {
	m := &keyModel{
		t: t, r: rand.New(rand.NewPCG(seed, 53)), kept: newWorld(t), subject: newWorld(t), released: seed%2 == 0, inFiles: map[wallet.ID]filedKey{}, met: met,
	}
	m.kept.open(1, 10_000)
	m.kept.open(2, 10_000)
	m.subject.open(1, 10_000)
	m.subject.open(2, 10_000)
	if seed%4 >= 2 {
		m.both(deposit(walletID(1), "k0", 5), deposit(walletID(1), "k1", 5), reverse(walletID(1), "k2", "k1"), reverse(walletID(2), "k3", "k4"))
	}
	m.both(&wallet.Activate{Version: 10})
	// The journal does not say which ids are scoped to their operator, so their files are not rebuilt.
	rebuildFrom := m.subject.seq
	for step := range 1500 {
		if step == 400 {
			if activate := (&wallet.Activate{Version: 11}); m.released {
				m.alone(activate)
			} else {
				m.both(activate)
			}
		}
		names := 10 + step/8
		op := m.kept.keyedOp(m.r, names)
		if p, ok := wallet.PaymentOf(op); ok && seed%4 >= 2 && p.Kind == wallet.KindReverse && slices.Contains([]string{"k0", "k4"}, p.Original) {
			rebuildFrom = max(rebuildFrom, m.subject.seq+40)
		}
		if d, ok := op.(*wallet.Deposit); ok && m.r.IntN(5) == 0 {
			d.AmountMinor++
		}
		for m.propose(op); len(m.queue) > m.r.IntN(12); {
			m.applyOne()
		}
		m.offload()
		m.lookUp(walletID(byte(1+m.r.IntN(2))), fmt.Sprint("k", m.r.IntN(names)))
		if m.r.IntN(50) == 0 { // another replica takes over, and the old leader's entries still arrive
			m.subject.s = restored(t, m.subject.s)
		}
		if step%100 == 99 {
			for _, w := range []*world{m.kept, m.subject} {
				w.nowMS += map[bool]int64{true: 8, false: 45}[m.released] * dayMS
				w.must(&wallet.Clock{Meta: wallet.Meta{Reason: "time passes"}, ReadingsMS: []int64{w.nowMS}})
			}
		}
	}
	all, _ := m.kept.s.CountKeys()
	if inMemory, inFiles := m.subject.s.CountKeys(); inMemory+inFiles != all || inFiles != uint64(len(m.inFiles)) || inMemory > 20 {
		t.Fatalf("of %d keys, %d are in memory and %d in files", all, inMemory, inFiles)
	}
	m.rebuildFiles(rebuildFrom)
}

// A shard with key files answers like one that keeps all keys in memory (PROTOCOL 53).
func TestKeyFiles_Model(t *testing.T) {
	met := map[string]int{}
	for seed := range uint64(8) {
		runKeyModel(t, seed, met)
	}
	for _, want := range []string{
		"stale", "rebuilt", "fate 0", "fate 1", "fate 2", "fate 3", "fate 4",
		"deposit repeat", "deposit key_reused", "deposit reversed", "deposit key_expired", "withdraw repeat", "correction repeat",
		"reverse applied", "reverse already_reversed", "reverse reversal_of_reversal", "reverse key_expired",
		"chargeback applied", "chargeback already_reversed", "chargeback unknown_deposit",
		"grant_free_rounds repeat", "cancel_free_rounds applied", "cancel_free_rounds repeat",
		"block repeat", "set_limits repeat", "sign_out repeat", "undone_payment key_reused",
	} {
		if met[want] == 0 {
			t.Errorf("no run met %q with a record from a file: %v", want, met)
		}
	}
}

// These cases are too rare for the model to meet in every run.
func TestKeyFiles_ChargedBackDeposit(t *testing.T) {
	m := &keyModel{t: t, r: rand.New(rand.NewPCG(1, 1)), kept: newWorld(t), subject: newWorld(t), inFiles: map[wallet.ID]filedKey{}, met: map[string]int{}}
	id := m.kept.open(1, 0)
	m.subject.open(1, 0)
	m.both(&wallet.Activate{Version: 11})
	from := m.subject.seq
	chargeback := func(txn string) wallet.Op { return &wallet.Chargeback{Cash: cash(id, txn, 1), Original: "paid"} }
	for i, op := range []wallet.Op{deposit(id, "paid", 50), chargeback("first"), chargeback("second"), reverse(id, "back", "paid"), chargeback("third")} {
		for _, op := range []wallet.Op{op, deposit(id, fmt.Sprint("a", i), 1), deposit(id, fmt.Sprint("b", i), 1), deposit(id, fmt.Sprint("c", i), 1)} {
			m.propose(op)
			m.applyOne()
			for range 20 {
				m.offload()
			}
		}
	}
	if m.rebuildFiles(from); m.met["reverse charged_back"] != 1 || m.met["chargeback applied"] != 3 || m.met["rebuilt"] < 5 {
		t.Errorf("met %v", m.met)
	}
}

// A check from before the upgrade does not list the records in memory, so it cannot outlast them.
func TestKeyFiles_CheckFromVersion10(t *testing.T) {
	w := newWorld(t)
	id := w.open(1, 0)
	w.must(&wallet.Activate{Version: 10}, deposit(id, "paid", 5))
	if w.s.NextKeyFile(1) != nil || w.s.KeysToOffload(1) != 0 {
		t.Fatal("a live key can leave memory before version 11")
	}
	op := reverse(id, "back", "paid")
	early := &wallet.CheckedOp{Op: op, Check: *w.s.CheckKeys(op)}
	if wallet.VersionOf(early) != 7 {
		t.Errorf("the check needs version %d", wallet.VersionOf(early))
	}
	w.must(&wallet.Activate{Version: 11})
	late := &wallet.CheckedOp{Op: op, Check: *w.s.CheckKeys(op)}
	w.must(&wallet.OffloadKeys{File: wallet.KeyFile{Keys: 1, Digest: sha256.Sum256(w.s.NextKeyFile(1))}})
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, early)
	if res := w.one(late); res.BalanceMinor != 0 || res.Tombstone || wallet.VersionOf(late) != 11 {
		t.Errorf("the reversal returned %+v", res)
	}
	late.Check.Found[0].Record = []byte{1}
	if err := new(wallet.Draft).Add(late); err == nil {
		t.Error("a truncated record was accepted")
	}
}

// samplesKeyRecords has the records that version 11 added to a check.
func samplesKeyRecords() []wallet.Op {
	found := []wallet.KeyRecord{{Key: wallet.ID{4}, Record: append([]byte{byte(wallet.KindDeposit), 16: 7}, 10, 2, 9)}}
	return []wallet.Op{&wallet.CheckedOp{Op: deposit(walletID(7), "txn-1", 5), Check: wallet.KeyCheck{Unused: []wallet.ID{{3}}, Among: 9, Found: found, HasRecords: true}}}
}
