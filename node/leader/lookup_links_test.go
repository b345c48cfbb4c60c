package leader_test

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// unlinkedVersion is the last version of the ledger whose records have no links.
const unlinkedVersion = 4

// newBenchAt is a bench whose shard follows that version of the ledger.
func newBenchAt(t *testing.T, version uint8, journal *counted) *bench {
	t.Helper()
	b := newBench(t, oneshard.Operator, nil)
	b.Shard = oneshard.NewAt(t, version)
	b.wallet = b.Wallet(t, 1, oneshard.Operator, 1_000_000)
	b.restart(func(cfg *leader.Config) { journal.Journal, cfg.Journal = cfg.Journal, journal })
	return b
}

// depositor gives a function that books so many deposits of a wallet.
func (b *bench) depositor(t *testing.T, operator string, id wallet.ID) func(n int) {
	paid := 0
	return func(n int) {
		t.Helper()
		for range n {
			paid++
			b.apply(t, &wallet.Deposit{Cash: wallet.Cash{Operator: operator, Wallet: id, TransactionID: fmt.Sprint(paid), AmountMinor: 1, Currency: "EUR"}})
		}
	}
}

// A player rests after the first step while the shard is busy. The search used to read the
// others' records, and gave up after two minutes' worth of them.
func TestPlay_RepeatOnABusyShard(t *testing.T) {
	journal := &counted{}
	b := newBenchAt(t, wallet.Version, journal)
	others := b.depositor(t, oneshard.Rival, b.Wallet(t, 2, oneshard.Rival, 1))
	session := b.open(t)
	others(1000)
	var first *edgereelv1.PlayResponse
	for step := range uint64(8) {
		res, err := b.play(session, step+1, "")
		if err != nil {
			t.Fatal(err)
		}
		if step == 0 {
			first = res
			others(3000)
		}
	}
	journal.read = 0
	if again, err := b.play(session, 1, ""); err != nil || !proto.Equal(again, first) {
		t.Errorf("step 1 repeats as %v, %v; was %v", again, err, first)
	}
	if journal.read > 8 {
		t.Errorf("%d records were read, where the wallet has made 8 steps", journal.read)
	}
}

// Sessions of two games overlap, between deposits of this wallet and of another one. The
// links begin anywhere in that history. Each step and each closing answers as it did first,
// and only a step that was never made is called so.
func TestLookUpStep_AnyHistory(t *testing.T) {
	const moves = 240
	for seed := range tier.Small[uint64](1, 6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			h := newPlayed(t)
			own := h.depositor(t, oneshard.Operator, h.wallet)
			others := h.depositor(t, oneshard.Rival, h.Wallet(t, 2, oneshard.Rival, 1))
			for move := range uint64(moves) {
				if move == seed*moves/5 { // the first seed has links throughout, the last one none
					h.apply(t, &wallet.Activate{Version: wallet.Version})
				}
				game := []string{"harbor-lines", "comet-spins"}[random.IntN(2)]
				switch draw := random.IntN(40); {
				case draw == 0:
					own(random.IntN(300))
				case draw < 3:
					others(random.IntN(600))
				case draw < 6:
					h.close(t, game)
				default:
					h.step(t, game)
				}
			}
			h.askAgain(t)
		})
	}
}

// played is a wallet's sessions with all that it was told.
type played struct {
	*bench
	present map[string]*sitting // by game
	all     []*sitting
}

type sitting struct {
	session string
	steps   []*edgereelv1.PlayResponse
	closing *edgereelv1.CloseSessionResponse
}

func newPlayed(t *testing.T) *played {
	return &played{bench: newBenchAt(t, unlinkedVersion, &counted{}), present: map[string]*sitting{}}
}

func (s *sitting) roundOpen() bool { return len(s.steps) > 0 && s.steps[len(s.steps)-1].GetRoundOpen() }

func (p *played) step(t *testing.T, game string) {
	t.Helper()
	s := p.present[game]
	if s == nil {
		res, err := serve[*edgereelv1.OpenSessionResponse](p.bench, &edgereelv1.OpenSessionRequest{Wallet: p.wallet.String(), Game: game, Key: fmt.Sprint("k", len(p.all))}, "")
		if err != nil {
			t.Fatal(err)
		}
		s = &sitting{session: res.GetSession().GetSession()}
		p.present[game], p.all = s, append(p.all, s)
	}
	req := &edgereelv1.PlayRequest{Wallet: p.wallet.String(), Session: s.session, Step: uint64(len(s.steps) + 1), Mode: "base", StakeMinor: 100}
	if s.roundOpen() {
		req.Mode, req.StakeMinor, req.Action = "", 0, uint32(bits.TrailingZeros32(s.steps[len(s.steps)-1].GetNextActions()))
	}
	res, err := serve[*edgereelv1.PlayResponse](p.bench, req, "")
	if err != nil {
		t.Fatal(err)
	}
	s.steps = append(s.steps, res)
}

func (p *played) close(t *testing.T, game string) {
	t.Helper()
	s := p.present[game]
	if s == nil || s.roundOpen() {
		return
	}
	var err error
	if s.closing, err = serve[*edgereelv1.CloseSessionResponse](p.bench, &edgereelv1.CloseSessionRequest{Wallet: p.wallet.String(), Session: s.session}, ""); err != nil {
		t.Fatal(err)
	}
	delete(p.present, game)
}

func (p *played) askAgain(t *testing.T) {
	t.Helper()
	id := p.wallet.String()
	for _, s := range p.all {
		for i, want := range s.steps {
			got, err := serve[*edgereelv1.PlayResponse](p.bench, &edgereelv1.LookUpStepRequest{Wallet: id, Session: s.session, Step: uint64(i + 1)}, "")
			if err != nil || !proto.Equal(got, want) {
				t.Fatalf("step %d of session %s: %v, %v; was %v", i+1, s.session, got, err, want)
			}
		}
		for _, never := range []uint64{0, uint64(len(s.steps) + 1), math.MaxUint64} {
			_, err := serve[*edgereelv1.PlayResponse](p.bench, &edgereelv1.LookUpStepRequest{Wallet: id, Session: s.session, Step: never}, "")
			refused(t, err, noEffect, "unknown_step")
		}
		if s.closing == nil {
			continue
		}
		got, err := serve[*edgereelv1.CloseSessionResponse](p.bench, &edgereelv1.CloseSessionRequest{Wallet: id, Session: s.session}, "")
		if err != nil || !proto.Equal(got, s.closing) {
			t.Errorf("session %s closes again as %v, %v; was %v", s.session, got, err, s.closing)
		}
	}
}
