package client_test

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
)

// BenchmarkIdle has players who stop playing at the same moment, each with a client of his
// own, a stream to his node and one to the standby. Both nodes are this process, and its
// figures are what a player costs them together: the memory while he plays and once he has
// let the standby go, the processor time in his first and in his second minute without a
// step. Nothing is left of him after the third.
// Run it with -benchtime 1x; IDLE is how many sit there, 1000 without it.
func BenchmarkIdle(b *testing.B) {
	players := 1000
	if text := os.Getenv("IDLE"); text != "" {
		var err error
		if players, err = strconv.Atoi(text); err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		idle(b, players)
	}
}

func idle(b *testing.B, players int) {
	authority := newAuthority(b)
	near, socket := doorOf(b, authority, "first", players)
	far, elsewhere := doorOf(b, authority, "second", players)
	defer func() {
		if err := errors.Join(near.stop(), far.stop()); err != nil {
			b.Error(err)
		}
	}()
	crowd, in, out := crowdOf(b, authority, players, true, socket, elsewhere)
	empty := memoryInUse()
	if err := crowd.Start(); err != nil {
		b.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for lines.Scan() && !strings.Contains(lines.Text(), "all are there") {
	}
	// On a busy machine some find a node silent, and open no stream to it for a while.
	poll.Until(b, "95% of the players have a standby", time.Minute, func() bool {
		return min(near.streams.Stats().Streams, far.streams.Stats().Streams) >= players-players/20
	})
	b.ReportMetric(float64(memoryInUse()-empty)/float64(players), "playing-B/player")
	if _, err := fmt.Fprintln(in, "rest"); err != nil {
		b.Fatal(err)
	}
	// Two minutes after his last step his node lets him go, too.
	first := costOf(b, players, time.Minute)
	if left := near.streams.Stats().Conns + far.streams.Stats().Conns; left > players {
		b.Errorf("%d players who rest have %d connections", players, left)
	}
	b.ReportMetric(first, "first-us/player/s")
	b.ReportMetric(float64(memoryInUse()-empty)/float64(players), "B/player")
	b.ReportMetric(costOf(b, players, 45*time.Second), "second-us/player/s")
	if _, err := fmt.Fprintln(in, "leave"); err != nil {
		b.Fatal(err)
	}
	for lines.Scan() {
		if strings.Contains(lines.Text(), "player ") {
			b.Error(lines.Text())
		}
	}
	if err := crowd.Wait(); err != nil {
		b.Fatal(err)
	}
}

// costOf is the processor time of this process for a player in each second, in microseconds.
func costOf(b *testing.B, players int, during time.Duration) float64 {
	before, began := processTime(b), time.Now()
	<-time.After(during)
	used := processTime(b) - before
	return float64(used.Nanoseconds()) / 1e3 / float64(players) / time.Since(began).Seconds()
}

// memoryInUse is what this process needs, without its garbage.
func memoryInUse() uint64 {
	for range 5 { // the first one only empties the pools, and each halves a stack at most
		runtime.GC()
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}
