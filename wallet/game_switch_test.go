package wallet_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func oneGameAtATime(revision uint64, switchMS int64) *wallet.Operator {
	return &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: revision, Rules: wallet.JurisdictionRules{GameSwitchMS: switchMS}}}
}

// The model remembers the last step of every game, where the ledger keeps only two.
func TestGameSwitch_NaiveModel(t *testing.T) {
	const switchMS = 5000
	type tab struct {
		game           string
		session, steps uint64
		open           bool
		steppedMS      int64
	}
	w, random, seen := newWorld(t), rand.New(rand.NewPCG(1, 2)), map[[2]bool]int{}
	w.must(&wallet.Activate{Version: 8}, oneGameAtATime(1, switchMS), catalogue("ways", canaryDigest))
	id, tabs := w.open(1, 1e6), []*tab{{game: "lines"}, {game: "spins"}, {game: "ways"}}
	for i := range 1000 {
		w.pass(1000 * random.Int64N(5))
		w.s = restored(t, w.s)
		own, nowMS, resumeMS := tabs[random.IntN(len(tabs))], w.s.Head().TimeMS, int64(0)
		for _, other := range tabs {
			if other != own {
				resumeMS = max(resumeMS, other.steppedMS+switchMS)
			}
		}
		if own.session == 0 {
			own.session, own.steps = w.session(id, fmt.Sprint(i), own.game), 0
		}
		seen[[2]bool{own.open, nowMS < resumeMS}]++
		req, result := spin(id, own.session, own.steps+1, 10), outcome{}
		if own.open {
			req = further(id, own.session, own.steps+1)
		} else if nowMS < resumeMS {
			_, _, err := w.s.PreparePlay(req)
			if refusal, ok := errors.AsType[*wallet.Refusal](err); !ok || refusal.Resume == nil || refusal.Resume.AtMS != resumeMS {
				t.Fatalf("turn %d got %v, want a refusal until %d", i, err, resumeMS)
			}
			w.refused(wallet.NotApplied, wallet.CodeOtherGameActive, &wallet.Play{PlayRequest: req, Closed: true})
			continue
		}
		if own.open = random.IntN(3) == 0; own.open {
			result = outcome{next: 3, state: []byte{1}}
		}
		w.must(w.play(req, result))
		own.steps, own.steppedMS = req.Step, nowMS
		if !own.open && random.IntN(3) == 0 {
			w.must(closing(id, own.session))
			own.session = 0
		}
	}
	if len(seen) != 4 {
		t.Errorf("the turns covered only %v", seen)
	}
}

func TestGameSwitch_AllowsRetriesAndEndsWithItsRule(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 8}, oneGameAtATime(1, 1000))
	id := w.open(1, 1000)
	lines, spins := w.session(id, "a", "lines"), w.session(id, "b", "spins")
	first := w.play(spin(id, lines, 1, 10), outcome{})
	w.must(first)
	w.pass(2000)
	w.must(w.play(spin(id, spins, 1, 10), outcome{}))
	if !w.must(first)[0].Repeat {
		t.Error("the retry did not get its stored result")
	}
	w.must(oneGameAtATime(2, 0))
	w.must(w.play(spin(id, lines, 2, 10), outcome{}))
}
