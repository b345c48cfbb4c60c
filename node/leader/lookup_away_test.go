package leader_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// gap is a journal whose records from first to last are in an archive that is away. It
// calls onRead before each record.
type gap struct {
	leader.Journal
	first, last uint64
	onRead      func()
	err         error // replaces the archive's error, if set
}

func (j *gap) read(seq uint64) error {
	if j.onRead != nil {
		j.onRead()
	}
	if j.first <= seq && seq <= j.last {
		return cmp.Or(j.err, fmt.Errorf("%w: is it mounted?", journal.ErrArchived))
	}
	return nil
}

func (j *gap) Get(seq uint64) (journal.Record, error) {
	if err := j.read(seq); err != nil {
		return journal.Record{}, err
	}
	return j.Journal.Get(seq)
}

func (j *gap) Scan(from, to uint64, fn func(journal.Record) error) error {
	return j.Journal.Scan(from, to, func(r journal.Record) error {
		if err := j.read(r.Seq); err != nil {
			return err
		}
		return fn(r)
	})
}

// Whatever part of the journal is away, and whenever the caller gives up, a step answers as
// it did first or is left open. One that has links and is on the disk is found.
func TestLookUpStep_NeverWrong(t *testing.T) {
	const moves = 200
	for seed := range tier.Small[uint64](1, 6) {
		random := rand.New(rand.NewPCG(seed, 1))
		h := &played{bench: newBenchAt(t, uint8(2+seed%3), &counted{}), present: map[string]*sitting{}}
		own := h.depositor(t, oneshard.Operator, h.wallet)
		others := h.depositor(t, oneshard.Rival, h.Wallet(t, 2, oneshard.Rival, 1))
		linked := ^uint64(0)
		for move := range uint64(moves) {
			if move == seed*moves/5 {
				h.apply(t, &wallet.Activate{Version: wallet.Version})
				linked, _ = h.Last()
			}
			game := []string{"harbor-lines", "comet-spins"}[random.IntN(2)]
			switch draw := random.IntN(40); {
			case draw == 0:
				own(random.IntN(300))
			case draw < 3:
				others(random.IntN(400))
			case draw < 7:
				h.close(t, game)
			default:
				h.step(t, game)
			}
		}
		journal := &gap{}
		h.restart(func(cfg *leader.Config) { journal.Journal, cfg.Journal = cfg.Journal, journal })
		end, _ := h.Last()
		told := map[string]int{}
		for _, s := range h.all {
			for i, want := range s.steps {
				for mode := range 6 {
					ctx, cancel := context.WithCancel(t.Context())
					journal.first, journal.last, journal.onRead = 1, random.Uint64N(end), nil
					if mode >= 3 {
						journal.first += random.Uint64N(journal.last + 1)
					}
					if left := random.IntN(200); mode == 5 {
						journal.onRead = func() {
							if left--; left < 0 {
								cancel()
							}
						}
					}
					got, err := h.service.Serve(ctx, leader.Call{Principal: h.who, Request: &edgereelv1.LookUpStepRequest{Wallet: h.wallet.String(), Session: s.session, Step: uint64(i + 1)}})
					cancel()
					d, seq := api.DetailOf(err), want.GetPosition().GetShardSeq()
					switch {
					case err == nil && proto.Equal(got, want):
						told["found"]++
					case err == nil, d.GetEffect() == noEffect, d.GetCode() == "", mode < 5 && seq > linked && seq > journal.last:
						t.Fatalf("seed %d: step %d of session %s at %d, without %d to %d: %v, %v", seed, i+1, s.session, seq, journal.first, journal.last, got, err)
					default:
						told[d.GetCode()]++
					}
				}
			}
		}
		if told["found"] == 0 || told["unresolved"] == 0 {
			t.Errorf("seed %d does not cover both ends: %v", seed, told)
		}
	}
}

// A repeat whose record is in an archive that is away is unresolved: whether the state still
// knows its place or it is searched, with links or without.
func TestRepeat_ArchivedIsUnresolved(t *testing.T) {
	const steps = 12
	for _, version := range []uint8{unlinkedVersion, wallet.Version} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			b := newBenchAt(t, version, &counted{})
			opening := &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: "harbor-lines", Key: "harbor-lines", ClientSeed: "luck"}
			session := b.open(t)
			var after []uint64 // the journal's end after each step
			for step := range uint64(steps) {
				if _, err := b.play(session, step+1, ""); err != nil {
					t.Fatal(err)
				}
				last, _ := b.Last()
				after = append(after, last)
			}
			j := &gap{first: 1}
			b.restart(func(cfg *leader.Config) { j.Journal, cfg.Journal = cfg.Journal, j })
			for _, step := range []uint64{1, steps} {
				j.last = after[step-1]
				_, err := b.play(session, step, "")
				refused(t, err, unknown, "unresolved")
				_, err = serve[*edgereelv1.PlayResponse](b, &edgereelv1.LookUpStepRequest{Wallet: b.wallet.String(), Session: session, Step: step}, "")
				refused(t, err, unknown, "unresolved")
			}
			_, err := serve[*edgereelv1.OpenSessionResponse](b, opening, "")
			refused(t, err, unknown, "unresolved")
			for code, writtenOff := range map[string]bool{"unresolved": false, "written_off": true} {
				j.err = &journal.MissingError{WrittenOff: writtenOff}
				for _, step := range []uint64{1, steps} {
					_, err := b.play(session, step, "")
					refused(t, err, unknown, code)
				}
			}
			if last, _ := b.Last(); last != after[steps-1] {
				t.Errorf("retries extended the journal from %d to %d", after[steps-1], last)
			}
			if _, err := b.play(session, steps+1, ""); err != nil {
				t.Errorf("a new step: %v", err)
			}
		})
	}
}

// A step whose records are all on the node's disk needs no archive.
func TestLookUpStep_ArchiveIsAway(t *testing.T) {
	p := newPlayed(t)
	p.apply(t, &wallet.Activate{Version: wallet.Version})
	p.depositor(t, oneshard.Rival, p.Wallet(t, 2, oneshard.Rival, 1))(1000)
	last, _ := p.Last()
	own := p.depositor(t, oneshard.Operator, p.wallet)
	for range 6 { // the state forgets the first of them
		p.step(t, "harbor-lines")
		p.close(t, "harbor-lines")
		own(300)
	}
	p.restart(func(cfg *leader.Config) { cfg.Journal = &gap{Journal: cfg.Journal, first: 1, last: last} })
	p.askAgain(t)
}

// A search that hangs in the archive gives up its turn when its caller does.
func TestLookUpStep_HangingArchive(t *testing.T) {
	b := newBenchAt(t, wallet.Version, &counted{})
	session := b.open(t)
	for step := range uint64(40) {
		if _, err := b.play(session, step+1, ""); err != nil {
			t.Fatal(err)
		}
	}
	lookUp := func(ctx context.Context) error {
		_, err := b.service.Serve(ctx, leader.Call{Principal: b.who, Request: &edgereelv1.LookUpStepRequest{Wallet: b.wallet.String(), Session: session, Step: 5}})
		return err
	}
	first, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	journal := &gap{}
	journal.onRead = func() {
		journal.onRead = nil
		giveUp()
		second, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := lookUp(second); err != nil {
			t.Errorf("a lookup beside the hanging one: %v", err)
		}
	}
	b.restart(func(cfg *leader.Config) { journal.Journal, cfg.Journal = cfg.Journal, journal })
	if lookUp(first) == nil {
		t.Error("the first lookup did not search the journal")
	}
}
