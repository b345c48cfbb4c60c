package wallet_test

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// packedWorld has something of everything that version 3 packs: half of it was
// there when the version was activated.
func packedWorld(t tb) *world {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 2})
	fill(w, 1)
	w.must(&wallet.Activate{Version: 3})
	fill(w, 4)
	return w
}

// briefWorld goes on in version 4.
func briefWorld(t tb) *world {
	w := packedWorld(t)
	w.must(&wallet.Activate{Version: 4})
	fill(w, 7)
	return w
}

// fairWorld goes on in version 5.
func fairWorld(t tb) *world {
	w := briefWorld(t)
	w.must(&wallet.Activate{Version: 5})
	fill(w, 10)
	limited := catalogue("spins", otherDigest)
	limited.StakeLimits = []wallet.StakeLimit{{Currency: "JPY", MinStakeMinor: 100, MaxStakeMinor: 1_000_000}}
	w.must(limited)
	// Wallet 11 took away what is charged back, and the clocks were a month ahead.
	w.must(deposit(walletID(11), "card", 70), withdraw(walletID(11), "away", w.view(walletID(11)).BalanceMinor+70), reverse(walletID(11), "chargeback", "card"))
	w.must(blockOrder(walletID(12), "b1", wallet.BlockedPlay), blockPerson(wallet.Hash{77}, "b1", wallet.BlockedPlay))
	w.pass(30 * dayMS)
	w.pass(-30 * dayMS)
	return w
}

// fill gives three wallets from n on: one at rest with closed sessions and a
// resolved round, one in a round, one with a frozen round that one person wants
// to end; and cash keys of every sort, one of them expired, and persons.
func fill(w *world, n byte) {
	w.t.Helper()
	name := strconv.Itoa(int(n))
	a, b, c := w.open(n, 1000), w.open(n+1, 1000), w.open(n+2, 1000)
	w.pass(125 * dayMS)
	w.must(deposit(a, "in"+name, 50), withdraw(a, "out"+name, 20), reverse(a, "rev"+name, "out"+name), reverse(a, "tomb"+name, "never"+name))
	for i := range 6 {
		ses := w.session(a, "k"+strconv.Itoa(i), "lines")
		w.must(w.play(spin(a, ses, 1, 10), outcome{win: 7}))
		w.must(w.play(spin(a, ses, 2, 20), outcome{}))
		if i == 5 {
			w.must(w.play(spin(a, ses, 3, 10), outcome{win: 3, next: 1, state: []byte{1}}))
			round := w.frozenRound(a, ses, 4)
			w.must(resolve(a, round, "ann", wallet.Refund))
			w.must(resolve(a, round, "bob", wallet.Refund))
		}
		w.must(closing(a, ses))
	}
	ses := w.session(b, "k", "spins")
	w.must(w.play(spin(b, ses, 1, 10), outcome{win: 5, next: 3, state: []byte{1, 2, 3}}))
	ses = w.session(c, "k", "lines")
	w.must(w.play(spin(c, ses, 1, 10), outcome{win: 4, next: 1, state: []byte{9}}))
	w.must(resolve(c, w.frozenRound(c, ses, 2), "ann", wallet.PayWinSoFar))
	for i := range byte(3) {
		w.must(&wallet.Claim{
			Operator: operator, Currency: "EUR", Wallet: a, Lookup: wallet.Hash{n, i, 16: i}, Identity: []byte{4, i}, WrappedKey: []byte{6},
		})
	}
	w.must(&wallet.Erase{Wallet: a, Lookup: wallet.Hash{n, 1, 16: 1}})
}

// frozenRound lets the module fail at a step of an open round, and enables it
// again for others.
func (w *world) frozenRound(id wallet.ID, session, step uint64) uint64 {
	w.t.Helper()
	w.must(w.incident(further(id, session, step)))
	fixed := catalogue("lines", gameDigest)
	fixed.Reason = "fixed"
	w.must(fixed)
	for _, ses := range w.view(id).Sessions {
		if ses.Session == session {
			return ses.Round.Round
		}
	}
	return 0
}

// The same history leads to the same bytes, whether it was replayed, restored
// before the version rose, restored after it, or restored again and again.
func TestPacked_EqualBytesHoweverReached(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 2})
	fill(w, 1)
	old := restored(t, w.s)
	var entries [][]byte
	apply := func(op wallet.Op) {
		e := w.entry(op)
		entries = append(entries, e.Encode())
		w.applyEntry(e)
	}
	apply(&wallet.Activate{Version: 3})
	for i := range 80 {
		id := wallet.ID{0x55, byte(i * 37)}
		if i == 40 {
			apply(&wallet.Clock{ReadingsMS: []int64{w.nowMS + 130*dayMS}}) // all keys before expire
		}
		if i == 60 {
			apply(&wallet.Activate{Version: 4})
		}
		if i == 70 {
			apply(&wallet.Activate{Version: 5})
		}
		apply(&wallet.OpenWallet{Operator: operator, Currency: "SEK", Wallet: id})
		cash := cash(id, "s"+strconv.Itoa(i), int64(i+1))
		cash.Currency = "SEK"
		apply(&wallet.Deposit{Cash: cash})
	}
	step := restored(t, old)
	for _, e := range entries {
		if _, err := old.Apply(e); err != nil {
			t.Fatal(err)
		}
		if _, err := step.Apply(e); err != nil {
			t.Fatal(err)
		}
		step = restored(t, step)
	}
	if want := w.s.Snapshot(); !bytes.Equal(old.Snapshot(), want) || !bytes.Equal(step.Snapshot(), want) {
		t.Error("equal histories lead to other bytes")
	}
}

// Of a closed session the last step answers, older ones are to be looked up.
func TestPacked_ClosedSessionsAnswer(t *testing.T) {
	w := packedWorld(t)
	for _, n := range []byte{1, 4} {
		a := walletID(n)
		for ses := uint64(3); ses <= 6; ses++ {
			last := w.play(spin(a, ses, 2, 20), outcome{})
			if ses == 6 {
				last = w.play(further(a, ses, 4), outcome{})
			}
			if r := w.one(last); !r.Recall || recalled(w, r).Step != last.Step || recalled(w, r).Session != ses {
				t.Errorf("the last step of session %d: %+v", ses, r)
			}
			w.refused(wallet.Unknown, wallet.CodeAlreadyDecided, w.play(spin(a, ses, 1, 10), outcome{}))
			if r := w.one(closing(a, ses)); !r.Recall {
				t.Errorf("closing session %d again: %+v", ses, r)
			}
			if r := w.one(w.sessionOp(a, "k"+strconv.Itoa(int(ses-1)), "lines")); !r.Recall || r.Session != ses {
				t.Errorf("opening session %d again: %+v", ses, r)
			}
		}
		w.refused(wallet.Unknown, wallet.CodeAlreadyDecided, w.play(spin(a, 2, 2, 20), outcome{}))
		w.refused(wallet.NotApplied, wallet.CodeUnknownSession, w.play(spin(a, 3, 3, 20), outcome{}))
		w.refused(wallet.NotApplied, wallet.CodeKeyReused, w.play(spin(a, 3, 2, 30), outcome{}))
		w.refused(wallet.NotApplied, wallet.CodeKeyReused, w.sessionOp(a, "k4", "spins"))
	}
}

// TestPacked_DamagedSnapshots changes every byte of a packed snapshot, behind
// its checksums: what is still accepted is a shard that writes the same bytes
// again and can be applied to.
func TestPacked_DamagedSnapshots(t *testing.T) {
	t.Run("format 3", func(t *testing.T) { damagedSnapshots(t, packedWorld(t).s.Snapshot()) })
	t.Run("format 4", func(t *testing.T) { damagedSnapshots(t, briefWorld(t).s.Snapshot()) })
	t.Run("format 5", func(t *testing.T) { damagedSnapshots(t, fairWorld(t).s.Snapshot()) })
}

func damagedSnapshots(t *testing.T, snap []byte) {
	t.Helper()
	next := &wallet.Entry{Version: 1, Ops: []wallet.Op{
		further1(), resolve(walletID(3), 1, "bob", wallet.PayWinSoFar), resolve(walletID(6), 1, "bob", wallet.PayWinSoFar),
		closing(walletID(1), 6), closing(walletID(4), 6), deposit(walletID(1), "later", 1), reverse(walletID(4), "later 2", "in4"),
		&wallet.Claim{Operator: operator, Currency: "EUR", Wallet: walletID(1), Lookup: wallet.Hash{1, 2, 16: 2}}, &wallet.Read{Wallet: walletID(2)},
		&wallet.NewEpoch{Cluster: "c9", Epoch: 1 << 30}, &wallet.Clock{ReadingsMS: []int64{startMS + 900*dayMS}}, deposit(walletID(1), "much later", 1),
	}}
	entry := next.Encode()
	accepted := 0
	for _, body := range wallet.Sections(snap) {
		for at := body[0]; at < body[1]; at += tier.Small(17, 1) {
			for _, flip := range []byte{1, 2, 0x80, 0xff} {
				b := bytes.Clone(snap)
				b[at] ^= flip
				b = wallet.Reseal(b)
				s, err := wallet.Restore(b)
				if err != nil {
					continue
				}
				accepted++
				if !bytes.Equal(s.Snapshot(), b) {
					t.Fatalf("byte %d: a second encoding of a shard", at)
				}
				// An error stops a replica, which is fine here; a panic is not.
				_, _ = s.Apply(entry)
			}
		}
	}
	if accepted == 0 {
		t.Error("every change was refused: the test has lost its teeth")
	}
	for cut := 0; cut < len(snap); cut += tier.Small(17, 1) {
		if _, err := wallet.Restore(snap[:cut]); err == nil {
			t.Fatalf("a snapshot cut at %d was taken", cut)
		}
	}
}

// TestPacked_NewerFieldOfARound: before version 5 nobody could stop a round, so a snapshot of
// an older version that says so is damaged.
func TestPacked_NewerFieldOfARound(t *testing.T) {
	for _, w := range []*world{packedWorld(t), briefWorld(t)} {
		snap := restored(t, w.s).Snapshot()
		// Behind a round's state stand its flags, its meter, its fuel and its approver: it has none.
		at := bytes.Index(snap, []byte{3, 1, 2, 3, 0, 0, 0, 0})
		if at < 0 {
			t.Fatal("the open round is not found")
		}
		snap[at+4] = 0x08
		if _, err := wallet.Restore(wallet.Reseal(snap)); err == nil {
			t.Errorf("version %d: a round that a person stopped is taken", w.s.Head().Version)
		}
	}
}
