package demo

import (
	"bytes"
	"crypto/rand"
	"runtime"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

type leadingShard struct {
	*oneshard.Shard
	backlogged bool
}

func (s *leadingShard) Backlogged() bool { return s.backlogged }

func heapBytes() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestDemo(t *testing.T) {
	const game = "harbor-lines"
	source, now, tick := &leadingShard{Shard: oneshard.New(t)}, time.Now(), time.Second
	demos := New(Config{Modules: oneshard.Hosted{Host: source.Host}, Now: func() time.Time { return now }, Rand: rand.Reader})
	walletOf := func(visitor int) string { return wallet.ID{1, byte(visitor), byte(visitor >> 8)}.String() }
	expect := func(code string, visitor int, req proto.Message) {
		t.Helper()
		now = now.Add(tick)
		by := &edgereelv1.Principal{Operator: oneshard.Operator, Wallet: walletOf(visitor), Game: game, DemoCurrency: "EUR"}
		if _, err := demos.Wrap(nil, source).Serve(t.Context(), leader.Call{Principal: by, Request: req}); api.DetailOf(err).GetCode() != code || (err == nil) != (code == "") {
			t.Fatalf("%T{%v} returned %v, want %q", req, req, err, code)
		}
	}
	open := func(visitor int) {
		expect("", visitor, &edgereelv1.OpenSessionRequest{Wallet: walletOf(visitor), Game: game, Key: "k"})
	}
	spin := func(code string, visitor int, step uint64) {
		t.Helper()
		expect(code, visitor, &edgereelv1.PlayRequest{Wallet: walletOf(visitor), Session: walletOf(visitor) + "-1", Step: step, Mode: "base", StakeMinor: 10})
	}
	var before []byte
	source.View(func(s *wallet.Shard) { before = s.Snapshot() })

	const players, steps = 200, 2 * keptRecords
	var unaccountedBytes int
	for visitor := range players {
		open(visitor)
		for step := range uint64(steps) {
			spin("", visitor, step+1)
		}
		if visitor == 0 { // the module's instance exists now
			unaccountedBytes = heapBytes() - demos.bytes
		}
	}
	if used := heapBytes() - unaccountedBytes; used > demos.bytes {
		t.Errorf("the wallets use %d bytes, but count as %d", used, demos.bytes)
	}
	expect("", 0, &edgereelv1.LookUpStepRequest{Wallet: walletOf(0), Session: walletOf(0) + "-1", Step: steps})
	expect("unknown_step", 0, &edgereelv1.LookUpStepRequest{Wallet: walletOf(0), Session: walletOf(0) + "-1", Step: 1})

	for visitor := range maxBytes / baseBytes {
		open(players + visitor)
		spin("", 0, steps) // an active player is not evicted
	}
	spin("unknown_session", 1, steps+1)
	if demos.bytes > maxBytes {
		t.Errorf("the wallets count as %d bytes", demos.bytes)
	}

	source.backlogged = true
	spin("rate_limited", 0, steps)
	source.backlogged, tick = false, 0
	for range callsPerSecond {
		spin("", 0, steps)
	}
	spin("rate_limited", 0, steps)

	source.View(func(s *wallet.Shard) {
		if !bytes.Equal(s.Snapshot(), before) {
			t.Error("demo play changed the real shard")
		}
	})
}
