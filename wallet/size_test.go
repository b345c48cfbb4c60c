package wallet

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
)

// maxWalletBytes is what a wallet without an open session may take of the heap:
// its place in the tree and what is retained of closed sessions included.
const maxWalletBytes = 256

// restingShard holds n wallets that each closed four sessions lately, in the
// order in which random surrogates come.
func restingShard(n int) *Shard {
	s := New()
	s.version, s.cluster, s.number, s.epoch = versionFair, "c1", 3, 1
	s.seq, s.nowMS = 300_000_000, 1_750_000_000_000
	r := rand.New(rand.NewPCG(1, 2))
	for range n {
		a := resting(r, s.seq)
		s.pack.b = s.pack.b[:0]
		a.pack(&s.pack, &s.names)
		s.wallets.put(a.id, s.pack.b)
	}
	return s
}

// resting is a wallet as real ones are after some hundred rounds.
func resting(r *rand.Rand, seq uint64) *account {
	a := &account{
		operator: "acme", currency: Currency{Code: "EUR", Exponent: 2}, balance: r.Int64N(1_000_000), seq: 1000 + r.Uint64N(1000),
		lastSession: 40, lastRound: 700 + r.Uint64N(300), lastRoundMS: 1_750_000_000_000 + r.Int64N(1<<30),
	}
	binary.BigEndian.PutUint64(a.id[:], r.Uint64())
	binary.BigEndian.PutUint64(a.id[8:], r.Uint64())
	a.links = links{last: seq - r.Uint64N(1000), far: [linkLevels]uint64{seq - 100_000}}
	for i := range uint64(4) {
		at := seq - 5_000_000*(4-i)
		ses := &session{
			number: 37 + i, game: "harbor-lines", briefKey: "12345678", decided: 150, opened: savedResult{seq: at - 100_000}, closing: savedResult{seq: at},
			recent: []decidedStep{{step: 150, request: Hash{1, 2, 3, 4, 5, 6, 7, 8}, saved: savedResult{seq: at - 10}}},
		}
		a.closed = append(a.closed, ses)
	}
	return a
}

func heap() uint64 {
	// What pools hold goes with the second collection.
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func TestSize_RestingWallets(t *testing.T) { measureResting(t, 100_000) }

// TestLong_Size is the same for ten million, which takes some gigabytes. The bound does
// not hold at every size: two million wallets take 313 bytes each, because the tree has
// just gained a level of nearly empty pages.
func TestLong_Size(t *testing.T) {
	tier.Long(t)
	measureResting(t, 1_000_000)
	measureResting(t, 10_000_000)
}

// measureResting weighs n wallets, freezes them, changes one in a hundred while
// the frozen state is held, and streams and restores it.
func measureResting(t *testing.T, n int) {
	before := heap()
	s := restingShard(n)
	each := float64(heap()-before) / float64(n)
	start := time.Now()
	f := s.Freeze()
	stall := time.Since(start)
	start = time.Now()
	r := rand.New(rand.NewPCG(1, 2))
	for range n / 100 {
		a := resting(r, s.seq)
		a.balance++
		s.pack.b = s.pack.b[:0]
		a.pack(&s.pack, &s.names)
		s.wallets.put(a.id, s.pack.b)
	}
	copied := float64(time.Since(start).Nanoseconds()) / float64(n/100)
	start = time.Now()
	size, err := f.WriteTo(io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	written := time.Since(start)
	f.Release()
	start = time.Now()
	pr, pw := io.Pipe()
	go func() {
		g := s.Freeze()
		_, err := g.WriteTo(pw)
		g.Release()
		pw.CloseWithError(err)
	}()
	back, err := RestoreFrom(pr)
	if err != nil {
		t.Fatal(err)
	}
	restored := time.Since(start)
	t.Logf("%d wallets: %.0f B each; freeze %v; first write after it %.0f ns; snapshot of %d MB written in %v, read in %v",
		n, each, stall, copied, size>>20, written, restored)
	if back.Head().Wallets != n {
		t.Errorf("%d wallets came back", back.Head().Wallets)
	}
	if each > maxWalletBytes {
		t.Errorf("a resting wallet takes %.0f bytes, at most %d are due", each, maxWalletBytes)
	}
	start = time.Now()
	runtime.GC()
	t.Logf("a whole collection takes %v", time.Since(start))
	runtime.KeepAlive(s)
	runtime.KeepAlive(back)
}

// TestSize_CashAndPersons weighs what is kept beside wallets.
func TestSize_CashAndPersons(t *testing.T) {
	const n = 100_000
	s := New()
	s.version, s.seq, s.nowMS = versionPacked, 300_000_000, 1_750_000_000_000
	r := rand.New(rand.NewPCG(5, 6))
	id := func() (h Hash) {
		for i := 0; i < len(h); i += 8 {
			binary.BigEndian.PutUint64(h[i:], r.Uint64())
		}
		return h
	}
	before := heap()
	for range n {
		h := id()
		s.keepCash(cashKey{packed: ID(h[:16])}, &cashRecord{request: packedRequest(h), kind: KindDeposit, amount: 5000})
	}
	after := heap()
	cash := float64(after-before) / n
	before = after
	for range n {
		s.storeClaim(&Claim{Operator: "acme", Currency: "EUR", Lookup: id(), Identity: make([]byte, 44), WrappedKey: make([]byte, 60)})
	}
	person := float64(heap()-before) / n
	t.Logf("a cash key takes %.0f B, a person %.0f B", cash, person)
	if cash > 128 || person > 320 {
		t.Errorf("a cash key takes %.0f B, a person %.0f B", cash, person)
	}
	runtime.KeepAlive(s)
}

// An upgraded shard sheds its ids one file at a time, and gets their memory back.
func TestSize_UpgradeShedsKeys(t *testing.T) {
	const n, fileKeys = 200_000, 4096
	before, s := heap(), New()
	s.epoch, s.version, s.seq, s.nowMS = 1, versionKeyRecords-1, 300_000_000, 1_750_000_000_000
	for i := range uint64(n) {
		var key ID
		binary.BigEndian.PutUint64(key[:], i)
		s.keepCash(cashKey{packed: key}, &cashRecord{kind: KindDeposit, amount: 5000})
	}
	for range 100 {
		s.cashKeys.expire()
	}
	full := heap() - before
	s.version = versionKeyRecords
	for count := s.KeysToOffload(fileKeys); count > 0; count = s.KeysToOffload(fileKeys) {
		op := &OffloadKeys{File: KeyFile{Keys: count, Digest: sha256.Sum256(s.NextKeyFile(count))}}
		if _, err := s.applyOp(op); err != nil || count > fileKeys {
			t.Fatalf("a file of %d keys: %v", count, err)
		}
	}
	if inMemory, inFiles := s.CountKeys(); inMemory >= fileKeys*3/2 || inMemory+inFiles != n || heap() > before+full/15 {
		t.Errorf("%d keys are in memory and %d in files, and the heap went from %d to %d bytes", inMemory, inFiles, full, heap()-before)
	}
	runtime.KeepAlive(s)
}

// TestSize_Blocks weighs a shard's copy of a self-exclusion, with its idempotency key.
func TestSize_Blocks(t *testing.T) {
	const n = 20_000
	s := New()
	s.version, s.seq, s.nowMS = versionProtection, 300_000_000, 1_750_000_000_000
	before := heap()
	for i := range uint64(n) {
		key := fmt.Sprintf("%036d", i) // as long as a UUID
		_, err := s.blockPerson(&Block{
			Meta: Meta{Actor: "acme", Reason: "the player's request"}, Lookup: sha256.Sum256([]byte(key)), Key: key, Person: "support", Blocked: BlockedPlay | BlockedDeposit,
			Change: &BlockChange{SelfExclusion: true},
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	each := float64(heap()-before) / n
	t.Logf("a self-exclusion takes %.0f B", each)
	if each > 512 {
		t.Errorf("a self-exclusion takes %.0f B", each)
	}
	runtime.KeepAlive(s)
}
