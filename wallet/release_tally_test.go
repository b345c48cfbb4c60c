package wallet_test

import (
	"math"
	"math/big"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/edgereel/edgereel/wallet"
)

// A game that begins as a canary is played by the share alone.
func TestRelease_CanaryWithoutLive(t *testing.T) {
	w := newWorld2(t)
	r := withCanary(release("fresh", 1, gameDigest), canaryDigest, 5000)
	r.Live = wallet.Build{}
	w.must(r)
	seen := map[bool]int{}
	for n := byte(1); n < 20; n++ {
		id := w.open(n, 100)
		_, _, err := w.s.PrepareSession(id, "k", "fresh")
		in := wallet.InCanary(id, "fresh", canaryDigest, 5000)
		seen[in]++
		if (err == nil) != in {
			t.Errorf("wallet %s in the canary %v: %v", id, in, err)
		}
	}
	if seen[true] == 0 || seen[false] == 0 {
		t.Errorf("seen %v", seen)
	}
	if g := w.s.Games()[0]; g.Game != "fresh" || g.Digest != canaryDigest || !g.Enabled {
		t.Errorf("game %+v", g)
	}
}

func TestClassOf(t *testing.T) {
	for _, tc := range []struct {
		win, cost int64
		class     int
		returned  uint64
	}{
		{0, 100, 0, 0},
		{1, math.MaxInt64, 1, 0},
		{49, 100, 1, 490_000},
		{50, 100, 2, 500_000},
		{99, 100, 2, 990_000},
		{100, 100, 3, 1_000_000},
		{1, 3, 1, 333_333},
		{499_999, 100, 13, 4_999_990_000},
		{500_000, 100, 14, 5_000_000_000},
		{math.MaxInt64, 1, 14, math.MaxUint64},
	} {
		if class, returned := wallet.ClassOf(tc.win, tc.cost); class != tc.class || returned != tc.returned {
			t.Errorf("%d of %d: class %d with %d, want %d with %d", tc.win, tc.cost, class, returned, tc.class, tc.returned)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		win, cost := rapid.Int64Range(0, math.MaxInt64).Draw(t, "win"), rapid.Int64Range(1, math.MaxInt64).Draw(t, "cost")
		want := new(big.Int).Mul(big.NewInt(win), big.NewInt(1_000_000))
		want.Div(want, big.NewInt(cost))
		class, got := wallet.ClassOf(win, cost)
		if want.IsUint64() && got != want.Uint64() || !want.IsUint64() && got != math.MaxUint64 {
			t.Fatalf("return %d, want %s", got, want)
		}
		if win > 0 && (class < 1 || got < wallet.ClassFrom(class) || class < wallet.Classes-1 && got >= wallet.ClassFrom(class+1)) {
			t.Fatalf("return %d in class %d", got, class)
		}
	})
}

func TestTallies_CountWholeRounds(t *testing.T) {
	w := newWorld(t)
	id := w.open(1, 10_000)
	ses := w.session(id, "k", "lines")
	w.must(w.play(spin(id, ses, 1, 10), outcome{win: 5}))
	if got := w.s.Tallies(); len(got) != 0 {
		t.Errorf("version 1 counts %+v", got)
	}
	w.must(&wallet.Activate{Version: 2})
	ante := spin(id, ses, 2, 100)
	ante.Mode = "ante"
	w.must(w.play(ante, outcome{win: 250}))
	w.must(w.play(spin(id, ses, 3, 10), outcome{win: 5, next: 1, state: []byte{1}}))
	if got := w.s.Tallies(); len(got) != 1 {
		t.Errorf("an open round is counted: %+v", got)
	}
	w.must(w.play(further(id, ses, 4), outcome{win: 20}))
	w.must(w.play(spin(id, ses, 5, 10), outcome{}))
	if r := w.one(w.play(spin(id, ses, 5, 10), outcome{})); !r.Repeat {
		t.Fatal("not a repeat")
	}
	want := []wallet.Tally{
		{Digest: gameDigest, Mode: "ante", Rounds: 1, ReturnX1000000: 2_000_000, Counts: [wallet.Classes]uint64{4: 1}},
		{Digest: gameDigest, Mode: "base", Rounds: 2, ReturnX1000000: 2_500_000, Counts: [wallet.Classes]uint64{0: 1, 4: 1}},
	}
	if got := w.s.Tallies(); !slices.Equal(got, want) {
		t.Errorf("tallies %+v", got)
	}
	w.s = restored(t, w.s)
	if got := w.s.Tallies(); !slices.Equal(got, want) {
		t.Errorf("restored %+v", got)
	}
}

// What is counted stays bounded, and what runs is forgotten last.
func TestTallies_AreBounded(t *testing.T) {
	w := newWorld2(t)
	id := w.open(1, 1<<40)
	ses := w.session(id, "k", "lines")
	r := release("lines", 1, gameDigest)
	step := uint64(0)
	for n := range 70 {
		r.RegistrySeq++
		r.Live.Digest = wallet.Hash{1, byte(n), byte(n >> 8)}
		r.Live.Modes = r.Live.Modes[:0]
		for m := range 64 {
			r.Live.Modes = append(r.Live.Modes, wallet.Mode{ID: uint32(m), Name: "m" + decimal(int64(m)), CostX100: 100, MaxWinX: 10})
		}
		w.must(r)
		ops := make([]wallet.Op, 64)
		for m := range ops {
			step++
			req := spin(id, ses, step, 10)
			req.Mode = r.Live.Modes[m].Name
			p := w.play(req, outcome{})
			if m > 0 {
				p = &wallet.Play{PlayRequest: req, Basis: ops[0].(*wallet.Play).Basis, Closed: true}
				p.Basis.Round, p.Basis.Nonce = p.Basis.Round+uint64(m), p.Basis.Nonce+uint64(m)
			}
			ops[m] = p
		}
		w.must(ops...)
	}
	got := w.s.Tallies()
	if len(got) != 4096 {
		t.Fatalf("%d tallies", len(got))
	}
	kept := map[wallet.Hash]int{}
	for _, tally := range got {
		kept[tally.Digest]++
	}
	if kept[r.Live.Digest] != 64 || kept[wallet.Hash{1, 0}] != 0 || kept[wallet.Hash{1, 6}] != 64 {
		t.Errorf("kept %d of the live build, %d and %d of old ones", kept[r.Live.Digest], kept[wallet.Hash{1, 0}], kept[wallet.Hash{1, 6}])
	}
	restored(t, w.s)
}

// TestTallies_TellWholeCohorts: while a long round is under way, the short ones that
// began after it and ended before it are not told alone.
func TestTallies_TellWholeCohorts(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	slow, quick := w.open(1, 10_000), w.open(2, 10_000)
	slowSession, quickSession := w.session(slow, "k", "lines"), w.session(quick, "k", "lines")
	told := func(want uint64) {
		t.Helper()
		for _, s := range []*wallet.Shard{w.s, restored(t, w.s)} {
			var rounds uint64
			for _, tally := range s.Tallies() {
				rounds += tally.Rounds
			}
			if rounds != want {
				t.Errorf("%d rounds are told, want %d", rounds, want)
			}
		}
	}
	step := uint64(0)
	spins := func(n int) {
		for range n {
			step++
			w.must(w.play(spin(quick, quickSession, step, 10), outcome{}))
		}
	}
	spins(3)
	told(3)
	w.must(w.play(spin(slow, slowSession, 1, 10), outcome{win: 5, next: 1, state: []byte{1}}))
	spins(4)
	told(3)
	w.s = restored(t, w.s)
	w.must(w.play(further(slow, slowSession, 2), outcome{win: 20}))
	told(8)
	spins(1)
	told(9)

	// Who walks away holds the others up for an hour.
	w.must(w.play(spin(slow, slowSession, 3, 10), outcome{win: 5, next: 1, state: []byte{1}}))
	spins(2)
	told(9)
	w.pass(61 * 60 * 1000)
	spins(1)
	told(12)
	w.must(w.play(further(slow, slowSession, 4), outcome{}))
	spins(1)
	told(14)
}

// TestTallies_OfANewCanary: a version that comes back as a canary is judged by what comes
// then.
func TestTallies_OfANewCanary(t *testing.T) {
	w := releasedWorld(t)
	w.must(&wallet.Activate{Version: 5})
	count := func(digest wallet.Hash) (rounds uint64) {
		for _, tally := range w.s.Tallies() {
			if tally.Digest == digest {
				rounds += tally.Rounds
			}
		}
		return rounds
	}
	w.s.CountRound(canaryDigest, "base", 0, 10)
	w.must(release("lines", 20, canaryDigest))
	w.must(release("lines", 21, gameDigest))
	if count(canaryDigest) != 1 {
		t.Fatal("nothing is counted")
	}
	again := release("lines", 22, gameDigest)
	build := again.Live
	build.Digest, build.Version = canaryDigest, "9"
	again.Canary, again.CanaryShareX10000 = &build, 100
	w.must(again)
	if n := count(canaryDigest); n != 0 {
		t.Errorf("%d rounds from before the canary began", n)
	}
	w.s.CountRound(canaryDigest, "base", 0, 10)
	wider := *again
	wider.RegistrySeq, wider.CanaryShareX10000 = 23, 500
	w.must(&wider)
	if n := count(canaryDigest); n != 1 {
		t.Errorf("%d rounds after its share grew", n)
	}
}

func TestBegun_CountsOpenRoundsAsLost(t *testing.T) {
	w := newWorld(t)
	slow, fast := w.open(1, 100), w.open(2, 100)
	slowSession, fastSession := w.session(slow, "k", "lines"), w.session(fast, "k", "lines")
	w.must(&wallet.Activate{Version: wallet.Version})
	w.must(w.play(spin(slow, slowSession, 1, 10), outcome{win: 5, next: 1, state: []byte{1}}))
	for step := range uint64(2) { // one round for each cohort that waits
		w.must(w.play(spin(fast, fastSession, step+1, 10), outcome{win: 20}))
	}
	want := wallet.Tally{Digest: gameDigest, Mode: "base", Rounds: 3, ReturnX1000000: 4_000_000, Counts: [wallet.Classes]uint64{0: 1, 4: 2}}
	if got := w.s.Begun(gameDigest, "base"); got != want || w.s.Tallies()[0].Rounds != 0 {
		t.Errorf("begun %+v, tallies %+v", got, w.s.Tallies())
	}
}

func TestTallies_OfEveryModeInPlayAreKeptSinceVersion11(t *testing.T) {
	for version, want := range map[uint8]int{10: 4096, 11: 65 * 64} {
		w := newWorld2(t)
		w.must(&wallet.Activate{Version: version})
		id := w.open(1, 1<<40)
		ses := w.session(id, "k", "lines")
		r := release("lines", 1, gameDigest)
		r.Live.Modes = nil
		for m := range 64 {
			r.Live.Modes = append(r.Live.Modes, wallet.Mode{ID: uint32(m), Name: "m" + decimal(int64(m)), CostX100: 100, MaxWinX: 10})
		}
		step := uint64(0)
		play := func(n byte, staysInPlay bool) {
			r.RegistrySeq++
			r.Live.Digest = wallet.Hash{1, n}
			if other := *r; staysInPlay {
				other.Game = "other" + decimal(int64(n))
				w.must(&other)
			}
			w.must(r)
			for _, mode := range r.Live.Modes {
				step++
				req := spin(id, ses, step, 10)
				req.Mode = mode.Name
				w.must(w.play(req, outcome{}))
			}
		}
		for n := range byte(64) {
			play(n, true)
		}
		play(64, false)
		play(65, false) // takes the place of the last one
		if got := len(w.s.Tallies()); got != want {
			t.Errorf("version %d keeps %d tallies, want %d", version, got, want)
		}
		if first, _ := w.s.BuildsOf("other0"); (len(first.Tallies) == 64) != (version == 11) {
			t.Errorf("version %d keeps %d tallies of the oldest game", version, len(first.Tallies))
		}
		restored(t, w.s)
	}
}
