package registry

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// provider applies operations under the newest rules, and ignores their refusals.
type provider struct {
	state *State
	name  string
	n     int
}

func newProvider(name string) *provider {
	p := &provider{state: NewState(), name: name}
	p.do("root", Op{AddKey: &AddKey{Studio: "acme", PublicKey: make([]byte, 32)}})
	return p
}

func (p *provider) do(person string, op Op) {
	p.n++
	op.Version, op.ID, op.Person, op.AtMS = newestRules, fmt.Sprint(p.name, p.n), person, int64(p.n)
	p.state, _ = p.state.Apply(&op)
}

func (p *provider) release(game, version string) {
	p.do("ann", Op{Draft: &DraftOp{Release: Release{
		Game: game, Version: version, Studio: "acme", KeyID: KeyID(make([]byte, 32)), Kind: "wasm", Module: Digest{1, byte(p.n)}, ModuleBytes: 1,
		Envelope: Digest{2}, ParSheet: Digest{3}, StakeMultipleMinor: 1, Modes: []Mode{{Name: "base", CostX100: 100, RTP: "0.96"}},
	}}})
	p.do("gate", Op{Verdict: &Verdict{Game: game, Version: version, Attempt: fmt.Sprint(p.name, p.n), Passed: true, Report: Digest{4}}})
	p.do("ben", Op{Move: &Move{Game: game, Version: version, To: Approved}})
	p.do("ben", Op{Move: &Move{Game: game, Version: version, To: Live}})
}

func (p *provider) change(r *rand.Rand) {
	game, version, operator := fmt.Sprint("game-", r.IntN(5)), fmt.Sprint("1.0.", r.IntN(6)), fmt.Sprint("brand-", r.IntN(4))
	switch r.IntN(8) {
	case 0:
		p.do("ben", Op{Move: &Move{Game: game, Version: version, To: RolledBack}})
	case 1:
		p.do("node", Op{Overtake: &Overtake{Game: game, Seq: p.state.seq + 3}})
	case 2:
		revision := p.state.Operator(operator).Revision()
		profile := &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{
			Revision: revision + 1, Catalogue: &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: game, Version: version}}},
		}}
		p.do("root", Op{PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Replaces: revision, Summary: "test"}})
	case 3:
		file := byte(1 + r.IntN(3))
		p.do("root", Op{PutLanguage: &PutLanguage{Operator: operator, Tag: "pt", Packed: bytes.Repeat([]byte{file}, 100), Digest: Digest{file}}})
	case 4:
		p.do("root", Op{PutLanguage: &PutLanguage{Operator: operator, Tag: "pt"}})
	case 5:
		p.do("root", Op{AddKey: &AddKey{Studio: fmt.Sprint("studio-", r.IntN(3)), PublicKey: fmt.Appendf(nil, "%032d", p.n)}})
	default:
		p.release(game, version)
	}
}

// described is everything that a node without a replica should know.
func described(t *testing.T, s *State) string {
	t.Helper()
	c := *s
	c.recent = nil
	text, err := c.forLearner(newestRules)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range s.Releases("") {
		pinned := false
		for _, profile := range s.operators {
			pinned = pinned || profile.PinnedVersion(r.Game) == r.Version
		}
		if s.IsPinned(r.Game, r.Version) != pinned {
			t.Fatalf("%s %s is pinned: %t, but the index says otherwise", r.Game, r.Version, pinned)
		}
	}
	return string(text)
}

// Between any two pieces, the voter changes, restarts from a snapshot, or is replaced by one with another history.
func TestPieces_EveryCompleteCopyEqualsTheVoters(t *testing.T) {
	copies, pieces := 0, 0
	for seed := range tier.Size[uint64](6, 200) {
		r := rand.New(rand.NewPCG(seed, 1))
		voter, edge := newProvider("a"), transferAfter(NewState())
		for step := range 150 {
			for range r.IntN(2) * r.IntN(4) {
				voter.change(r)
			}
			switch before := described(t, voter.state); r.IntN(40) {
			case 0, 1, 2:
				snapshot, _ := voter.state.Snapshot()
				if voter.state, _ = Restore(snapshot); described(t, voter.state) != before {
					t.Fatal("the snapshot differs from its state")
				}
			case 3:
				for voter = newProvider(fmt.Sprint("b", step, "-")); voter.state.seq < edge.state.seq; {
					voter.change(r)
				}
			}
			piece, err := voter.state.pieceFrom(edge.at, newestRules, 1+r.IntN(20_000))
			complete := false
			if err == nil {
				edge, complete, err = edge.with(piece)
			}
			if pieces++; err != nil {
				t.Fatalf("seed %d, step %d: %v", seed, step, err)
			}
			if !complete {
				continue
			}
			if got, want := described(t, edge.state), described(t, voter.state); got != want {
				t.Fatalf("seed %d, step %d: the edge has\n%s\nbut the voter has\n%s", seed, step, got, want)
			}
			edge, copies = transferAfter(edge.state), copies+1
		}
	}
	if copies < pieces/4 || copies > pieces*9/10 {
		t.Errorf("%d of %d pieces completed a copy, so the test covers too little", copies, pieces)
	}
}

func TestPieces_OneChangeDoesNotGrowWithTheRegistry(t *testing.T) {
	p := newProvider("a")
	sizeOfChange := func(version string) int {
		edge := transferAfter(p.state)
		p.release("game-0", version)
		piece, err := p.state.pieceFrom(edge.at, newestRules, pieceBytes)
		if err != nil {
			t.Fatal(err)
		}
		return len(piece)
	}
	p.release("game-0", "0.0.1")
	first := sizeOfChange("0.0.2")
	for i := range 300 {
		p.release(fmt.Sprint("game-", i%10), fmt.Sprint("1.0.", i))
	}
	if last := sizeOfChange("2.0.0"); last > first+100 {
		t.Errorf("a release took %d bytes at first, and %d in the end", first, last)
	}
}

// filled returns a state in which the first release of a game takes that many bytes.
func filled(t *testing.T, s *State, game string, size int) *State {
	t.Helper()
	snapshot, _ := s.view(func(g *Game) (copies []*Release) {
		for _, r := range g.Releases {
			if r = r.clone(); r.Game == game && r.Version == "1.0.0" {
				r.History[0].Reason = strings.Repeat("x", size)
			}
			copies = append(copies, r)
		}
		return copies
	}).Snapshot()
	s, err := Restore(snapshot)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestRoom_AFullClusterAcceptsReleasesOnceActivated(t *testing.T) {
	p := newProvider("a")
	p.release("reels", "1.0.0")
	full := filled(t, p.state, "reels", maxBytes)
	full.rules = areaRules
	next := *full.Release("reels", "1.0.0")
	next.Version = "1.0.1"
	for rules, refused := range map[int]bool{areaRules: true, roomRules: false} {
		_, res := full.Apply(&Op{Version: rules, ID: "fix", Person: "ann", Draft: &DraftOp{Release: next}})
		if (res.Refusal != nil) != refused || refused && res.Refusal.Hint != upgradeHint {
			t.Errorf("under rules %d, the push returned %+v", rules, res.Refusal)
		}
	}
}

func TestRoom_AFullStudioStopsNoOtherAndCanFixItsGames(t *testing.T) {
	p := newProvider("a")
	p.release("reels", "1.0.0")
	p.release("huge", "1.0.0")
	p.state.games.get("huge").bytes = maxStudioBytes
	rival := bytes.Repeat([]byte{1}, 32)
	p.do("root", Op{AddKey: &AddKey{Studio: "rival", PublicKey: rival}})
	for i, c := range []struct {
		studio, game, version string
		accepted              bool
	}{
		{"acme", "fresh", "1.0.0", false},
		{"rival", "other", "1.0.0", true},
		{"acme", "reels", "1.0.1", true},
		{"acme", "reels", "1.0.2", false},
		{"acme", "reels", "1.0.1", true},
	} {
		r := *p.state.Release("reels", "1.0.0")
		r.Studio, r.Game, r.Version, r.KeyID = c.studio, c.game, c.version, p.state.Studio(c.studio).Keys[0].ID
		var res Result
		p.state, res = p.state.Apply(&Op{Version: roomRules, ID: fmt.Sprint(i), Person: "ann", Draft: &DraftOp{Release: r}})
		if (res.Refusal == nil) != c.accepted || !c.accepted && res.Refusal.Code != CodeTooMany {
			t.Errorf("%+v: %v", c, res.Refusal)
		}
	}
}

func TestViews(t *testing.T) {
	p := newProvider("a")
	for _, version := range []string{"1.0.0", "1.0.1", "1.0.2", "1.0.3"} {
		p.release("reels", version)
	}
	p.release("other", "1.0.0")
	var sweep Sweep
	listed := func(releases []*Release) (text string) {
		for _, r := range releases {
			text += r.Game[:1] + r.Version + " "
		}
		return text
	}
	if got := listed(sweep.Edited(p.state).WithoutRetired().Releases("")); got != "o1.0.0 r1.0.2 r1.0.3 " {
		t.Errorf("at first: %s", got)
	}
	profile := &wallet.Operator{Operator: "brand", Settings: &wallet.OperatorSettings{
		Revision: 1, Catalogue: &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: "reels", Version: "1.0.0"}}},
	}}
	p.do("root", Op{PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Summary: "test"}})
	edited := sweep.Edited(p.state)
	if got := listed(edited.WithoutRetired().Releases("")) + "/ " + listed(edited.TakingRounds()); got != "r1.0.0 r1.0.2 r1.0.3 / r1.0.0 r1.0.3 " {
		t.Errorf("after a pin: %s", got)
	}
	if games := sweep.Edited(p.state).Games(); len(games) > 0 {
		t.Errorf("%d games have changed without an operation", len(games))
	}
}
