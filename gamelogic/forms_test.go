package gamelogic_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
)

// Linkers that know of several tables write the index of the only one as a
// number of five bytes.
func TestLoad_TableIndex(t *testing.T) {
	for _, c := range []struct {
		index []byte
		taken bool
	}{{[]byte{0}, true}, {[]byte{0x80, 0x80, 0x80, 0x80, 0}, true}, {[]byte{1}, false}} {
		g := newGuest(i32c(1), []byte{0x11, 3}, c.index, closedWin(5)) // type 3 is ()->()
		g.table, g.elements = []byte{1, 0x70, 0, 2}, cat([]byte{1, 0}, i32c(0), []byte{0x0b, 2, 6, 6})
		wasm := g.build(t)
		h := hostOf(t, gamelogic.HostConfig{}, wasm)
		if _, err := h.Load(t.Context(), wasm); (err == nil) != c.taken {
			t.Errorf("table index % x: %v", c.index, err)
		}
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	}
}

// Elements that no table can take, passive and declared.
func TestLoad_ElementsWithoutTable(t *testing.T) {
	for _, segment := range [][]byte{{1, 1, 0, 1, 0}, {1, 3, 0, 1, 0}} {
		g := newGuest(closedWin(5))
		g.elements = segment
		if err := gamelogic.Inspect(g.build(t)); !errors.Is(err, gamelogic.ErrRefusedModule) || !strings.Contains(err.Error(), "table") {
			t.Errorf("segment % x: %v", segment, err)
		}
	}
}

// A module that brings a runtime along and has nothing to start sees its data in
// the first step of every instance too: here the seven of a prize table.
func TestPlay_DataWithoutInitialize(t *testing.T) {
	const prizes = 3 * 16384
	g := newGuest(i32c(16384), i32c(prizes), []byte{0x2d, 0, 0, 0xad, 0x37, 3, 0}, set32(8, 1), set32(12, 0), set32(16, 0), set32(20, 0), set64(24, 0), ret(32))
	g.imports, g.nImports = cat(leb(1), str("wasi_snapshot_preview1"), str("sched_yield"), []byte{0, 0}), 1
	wasm := g.build(t)
	document, err := json.Marshal(g.manifest)
	if err != nil {
		t.Fatal(err)
	}
	// The manifest's segment is made longer, up to the prize.
	at := bytes.LastIndex(wasm, cat([]byte{1, 0}, i32c(16384)))
	for wasm[at] != 11 || !bytes.Equal(wasm[at+1:at+1+len(leb(uint64(len(wasm)-at-3)))], leb(uint64(len(wasm)-at-3))) {
		at--
	}
	data := append(bytes.Clone(document), make([]byte, prizes-16384-len(document)+1)...)
	data[len(data)-1] = 7
	wasm = cat(wasm[:at], sec(11, cat([]byte{1, 0}, i32c(16384), []byte{0x0b}, leb(uint64(len(data))), data)))
	h := hostOf(t, gamelogic.HostConfig{MaxPerModule: 1}, wasm)
	defer h.Close()
	m, err := h.Load(t.Context(), wasm)
	if err != nil || m.Profile() != gamelogic.ProfileWASI {
		t.Fatal(m, err)
	}
	for n := range uint64(4) {
		play := m.Play
		if n%2 == 1 {
			play = m.Replay
		}
		out, err := play(t.Context(), gamelogic.Step{Mode: "base", Action: "spin", StakeMinor: 10, Draws: drawsFor(t, m, n, n)})
		if err != nil || out.WinMinor != 7 {
			t.Errorf("step %d pays %d, %v; want 7", n, out.WinMinor, err)
		}
	}
}

// A manifest has one meaning for every reader.
func TestParseManifest_OneMeaning(t *testing.T) {
	b, err := json.Marshal(newGuest().manifest)
	if err != nil {
		t.Fatal(err)
	}
	const figure = `"rtp":"0.95",`
	for _, other := range []string{`"rtp":"0.50",`, `"RTP":"0.50",`} {
		for _, both := range []string{figure + other, other + figure} {
			if _, err := gamelogic.ParseManifest([]byte(strings.Replace(string(b), figure, both, 1))); err == nil || !strings.Contains(strings.ToLower(err.Error()), "rtp") {
				t.Errorf("%s: %v", both, err)
			}
		}
	}
}

// Whoever breaks a rule is told the rule.
func TestParseManifest_NamesTheRule(t *testing.T) {
	b, err := json.Marshal(newGuest().manifest)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, to, says string }{
		{`"rtp":"0.95"`, `"rtp":"88.2"`, `rtp "88.2": must be a decimal in quotes, above 0 and at most 1, like "0.9581"`},
		{`"rtp":"0.95"`, `"rtp":0.95`, `key "modes[0].rtp" is a JSON number, but must be a string in quotes`},
		{`"version":"1.0.0"`, `"version":"0.1"`, `version "0.1": must be three numbers, like 1.0.0`},
		{`"name":"base"`, `"name":"ante bet"`, `"ante bet": the name must be a lower-case letter`},
	} {
		doc := strings.Replace(string(b), c.from, c.to, 1)
		if _, err := gamelogic.ParseManifest([]byte(doc)); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v, want %s", c.to, err, c.says)
		}
	}
}

// What a burst of play built is let go when nobody plays any more, and the next
// player finds an instance all the same.
func TestHost_IdleInstancesGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wasm := newGuest(closedWin(5)).build(t)
		h := hostOf(t, gamelogic.HostConfig{MaxPerModule: 8}, wasm)
		defer h.Close()
		m, err := h.Load(t.Context(), wasm)
		if err != nil {
			t.Fatal(err)
		}
		play := func(n uint64) {
			if _, err := m.Play(t.Context(), gamelogic.Step{Mode: "base", Action: "spin", StakeMinor: 10, Draws: drawsFor(t, m, n, n)}); err != nil {
				t.Error(err)
			}
		}
		var burst sync.WaitGroup
		for n := range uint64(64) {
			burst.Go(func() { play(n) })
		}
		burst.Wait()
		if m.Idle() == 0 {
			t.Fatal("no instance is kept for the next step")
		}
		for n := range uint64(20) { // one player is enough for one instance
			<-time.After(30 * time.Second) // virtual time
			play(100 + n)
		}
		if m.Idle() != 1 {
			t.Errorf("%d instances for one player", m.Idle())
		}
		<-time.After(time.Hour)
		if m.Idle() != 0 {
			t.Errorf("%d instances for nobody", m.Idle())
		}
		play(200)
	})
}
