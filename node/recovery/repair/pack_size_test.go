package repair

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/testkit/tier"
)

type noMetrics struct{}

func (noMetrics) Step(string, string, string, bool, int64, int64) {}
func (noMetrics) Incident(string)                                 {}
func (noMetrics) Evaluated(string, time.Duration)                 {}

// playCometSpins has the players take turns until the shard has that many operations.
func playCometSpins(t *testing.T, players int, operations uint64) *oneshard.Shard {
	shard := oneshard.New(t)
	service := leader.New(leader.Config{
		Node: "n", Shard: oneshard.Number, Group: shard, Journal: shard, Modules: oneshard.Hosted{Host: shard.Host}, Seeds: shard.Ring, Directory: shard.Directory,
		Metrics: noMetrics{}, Now: time.Now, Rand: rand.Reader, Logger: slog.New(slog.DiscardHandler),
	})
	var next []*edgereelv1.PlayRequest
	principal := func(wallet string) *edgereelv1.Principal {
		return &edgereelv1.Principal{Operator: oneshard.Operator, Wallet: wallet}
	}
	for i := range players {
		id := shard.Wallet(t, byte(i+1), oneshard.Operator, 100_000_000).String()
		res, err := service.Serve(t.Context(), leader.Call{Principal: principal(id), Request: &edgereelv1.OpenSessionRequest{Wallet: id, Game: "comet-spins", Key: fmt.Sprint(i)}})
		must(t, err)
		opened, _ := res.(*edgereelv1.OpenSessionResponse)
		next = append(next, &edgereelv1.PlayRequest{Wallet: id, Session: opened.GetSession().GetSession(), Step: 1, Mode: "base", StakeMinor: 100})
	}
	for i, seq := 0, uint64(0); seq < operations; i = (i + 1) % players {
		req := next[i]
		res, err := service.Serve(t.Context(), leader.Call{Principal: principal(req.GetWallet()), Request: req})
		must(t, err)
		played, _ := res.(*edgereelv1.PlayResponse)
		seq, next[i] = played.GetPosition().GetShardSeq(), &edgereelv1.PlayRequest{Wallet: req.GetWallet(), Session: req.GetSession(), Step: req.GetStep() + 1}
		if played.GetRoundOpen() {
			next[i].Action = 1
		} else {
			next[i].Mode, next[i].StakeMinor = "base", 100
		}
	}
	return shard
}

// The size also shows that storage computes the same leaves as wallet, or it would store them.
func TestPack_BytesPerStep(t *testing.T) {
	tier.CI(t)
	segment := tier.Size[uint32](256, 4096)
	steps := uint64(segment) * journal.PackSegments
	for _, players := range tier.Size([]int{20}, []int{40, 255}) { // a session ends after 10,000 rounds
		files := memfs.New()
		j, err := journal.Open(journal.Config{Dir: "memory", FS: files, Shard: oneshard.Number, SegmentRecords: segment})
		must(t, err)
		must(t, playCometSpins(t, players, steps).Scan(1, steps, func(r journal.Record) error { return j.Append([]journal.Record{r}) }))
		before := j.Bytes()
		_, err = j.Pack(t.Context())
		must(t, err)
		perStep := float64(j.Bytes()) / float64(steps)
		t.Logf("%d players, %d steps: %.1f bytes each in segments, and %.1f in a pack", players, steps, float64(before)/float64(steps), perStep)
		if perStep > 200 {
			t.Error("a packed step takes more than 200 bytes")
		}
		must(t, j.Close())
	}
}
