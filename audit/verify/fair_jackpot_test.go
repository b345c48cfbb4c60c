package verify

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

var prizeSample = sample{name: "prize", game: "harbor-lines", mode: "base", stakeMinor: 20, tiers: miniAndGrand, wanted: hasPrize, verdict: fairness.Consistent}

func TestFairness_ConvictsASuppressedHit(t *testing.T) {
	honest, h := newHouse(t, prizeSample), newHouse(t, prizeSample)
	honest.find()
	h.cheat = func(ev *wallet.Evaluation) { ev.CostMinor = 0 }
	h.wanted = func(r *wallet.Result) bool { return r.Session == honest.session }
	file := h.find()
	h.expect(fairness.Unfair, file, h.module)
	h.expect(fairness.Unfair, file, nil)
}

func TestRound_WithAPrize(t *testing.T) {
	h := newHouse(t, prizeSample)
	ref, err := wallet.ParseRef(h.find().Round)
	succeed(t, err)
	_, err = h.service("eu").ProveToPlayer(t.Context(), ref, "", 0)
	succeed(t, err)
	text, err := json.Marshal(h.round(ref))
	succeed(t, err)
	r, err := record.Parse(text)
	succeed(t, err)
	replay := func() error {
		return fairness.Judge(t.Context(), fairness.Evidence{Round: r, Game: h.module}).ReplayErr
	}
	prize := h.book.Recent[0].PrizeMinor()
	if err := replay(); err != nil || r.Paid(0) != r.WinMinor+prize || !strings.HasPrefix(r.Jackpot.String(), fmt.Sprint(`"mini" paid `, prize)) {
		t.Errorf("%v: %s", err, text)
	}
	if r.Jackpot.Hit++; replay() == nil {
		t.Error("a record with another tier replays")
	}
}

// The guide's example is computed as the guide describes. The browser's tests read it too.
func TestFormat_JackpotExample(t *testing.T) {
	h := newHouse(t, prizeSample)
	play := h.drafts(h.find())[2].op.(*wallet.Play)
	mac := hmac.New(sha256.New, h.seed[:])
	mac.Write(append(binary.BigEndian.AppendUint64([]byte("edgereel/jackpot/1"), play.Step), h.luck...))
	value, roll := binary.BigEndian.Uint64(mac.Sum(nil)), binary.BigEndian.Uint64(mac.Sum(nil)[8:])
	if value >= 20*(math.MaxUint64/80) || play.Jackpot.Tier != 1 || play.Jackpot.Roll != roll {
		t.Errorf("the value %d and the roll %d do not lead to %+v", value, roll, play.Jackpot)
	}
	want := fmt.Sprintf("```text\nserver seed  %x\nclient seed  %s\nstep         1\ncost         20\nterms        %x\nvalue        %d\nroll         %d\ntier         mini\n```",
		h.seed, h.luck, play.Jackpot.Terms, value, roll)
	if guide, err := os.ReadFile("../../docs/reference/proofs.md"); err != nil || !strings.Contains(string(guide), want) {
		t.Errorf("docs/reference/proofs.md lacks this example (%v):\n%s", err, want)
	}
}
