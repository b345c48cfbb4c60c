package proof

import (
	"bytes"
	"encoding/json"
	"math/bits"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/breakdown"
	"github.com/edgereel/edgereel/gamelogic/table"
)

// The features of steps that do not name one.
var firstFeature, laterFeature = []byte("base"), []byte("bonus")

// winReader adds the wins that presentations list to a tally. It is not safe for concurrent use.
type winReader struct {
	isTable bool
	// unit is the stake at which the tally counts. Presentations show amounts at that stake too, unless
	// showsStake is set.
	unit       uint64
	showsStake bool

	known map[string]listedWin // entries of lists of wins, by their text

	// A book pays with its last part, so these fields collect the earlier ones.
	spins    []bookSpin
	fragment []byte
}

// bookSpin is what a book lists from one screen to the next.
type bookSpin struct {
	feature []byte
	listed  uint64
}

func newWinReader(g gamelogic.Game, stakeMinor int64) *winReader {
	if _, isTable := g.(*table.Game); isTable {
		return &winReader{isTable: true, unit: 100}
	}
	if unit := g.Manifest().UnitStake; unit != 0 {
		return &winReader{unit: uint64(unit)}
	}
	return &winReader{unit: uint64(stakeMinor), showsStake: true}
}

// inUnits converts an amount from another stake.
func (r *winReader) inUnits(amount uint64, stakeMinor int64) uint64 {
	hi, lo := bits.Mul64(amount, r.unit)
	if uint64(stakeMinor) == r.unit || hi >= uint64(stakeMinor) {
		return amount
	}
	amount, _ = bits.Div64(hi, lo, uint64(stakeMinor))
	return amount
}

// step reads a step of a round. One that stays open may list wins that it holds for a gamble.
func (r *winReader) step(t *partTally, st *gamelogic.Step, out *gamelogic.Outcome) {
	if out.WinMinor == 0 && out.Closed {
		return
	}
	first, paid := len(st.State) == 0, r.inUnits(uint64(out.WinMinor), st.StakeMinor)
	if r.isTable {
		r.bookPart(t, out.Presentation, first, 1)
		r.payBook(t, paid, 1)
		return
	}
	var feature, wins, lines, scatters, scatterWin jsonText
	for key, value := range jsonText(out.Presentation).members {
		switch string(key) {
		case "feature":
			feature = value.name()
		case "wins":
			wins = value
		case "lines":
			lines = value
		case "scatters":
			scatters = value
		case "scatter_win":
			scatterWin = value
		}
	}
	if wins.inside('[') == nil {
		wins = lines
	}
	stakeMinor := int64(r.unit)
	if r.showsStake {
		stakeMinor = st.StakeMinor
	}
	switch {
	case len(feature) > 0:
	case first:
		feature = firstFeature
	default:
		feature = laterFeature
	}
	for rest := wins.inside('['); len(rest) > 0; {
		var win listedWin
		win, rest = r.nextWin(rest)
		win.amount = r.inUnits(win.amount, stakeMinor)
		t.list(feature, &win, 1)
	}
	if len(scatterWin) > 0 {
		t.list(feature, &listedWin{symbol: []byte("scatter"), count: scatters.whole(), amount: r.inUnits(scatterWin.whole(), stakeMinor)}, 1)
	}
	t.pay(feature, paid, 1)
}

// nextWin splits the first entry off a list of wins. Most games repeat a few hundred short entries, so
// it remembers those that end at their first closing brace.
func (r *winReader) nextWin(list jsonText) (win listedWin, rest jsonText) {
	const maxKnown, maxBytes = 1024, 100
	end := bytes.IndexByte(list, '}') + 1
	repeats := end > 0 && end < min(len(list), maxBytes) && (list[end] == ',' || list[end] == ']')
	if repeats {
		switch win, known := r.known[string(list[:end])]; {
		case known && list[end] == ',':
			return win, list[end+1:]
		case known:
			return win, nil
		}
	}
	text, rest := list.next()
	if len(text) == 0 {
		return listedWin{}, nil
	}
	win = readWin(text)
	if repeats && len(text) == end && list[0] == '{' && len(r.known) < maxKnown {
		if r.known == nil {
			r.known = map[string]listedWin{}
		}
		win.symbol = bytes.Clone(win.symbol)
		r.known[string(text)] = win
	}
	return win, rest
}

// readWin reads an entry of a list of wins, in Edgereel's format or Stake Engine's.
func readWin(text jsonText) (win listedWin) {
	var positions jsonText
	for key, value := range text.members {
		switch string(key) {
		case "symbol":
			win.symbol = value.name()
		case "kind": // a word in Edgereel's format, and the count in Stake Engine's
			win.collects = string(value) == `"`+breakdown.KindCollect+`"`
			fallthrough
		case "count", "clusterSize":
			win.count = max(win.count, value.whole())
		case "positions":
			positions = value
		case "win":
			win.amount = value.whole()
		}
	}
	if win.count == 0 {
		for range positions.elements {
			win.count++
		}
	}
	return win
}

// bookPart reads one part of a table's book.
func (r *winReader) bookPart(t *partTally, part jsonText, first bool, weight uint64) {
	if first {
		r.spins, r.fragment = append(r.spins[:0], bookSpin{feature: firstFeature}), r.fragment[:0]
	}
	for key, value := range part.members {
		switch string(key) {
		case "events":
			for event := range value.elements {
				r.event(t, event, weight)
			}
		case "fragment":
			var piece string
			if json.Unmarshal(value, &piece) != nil {
				continue
			}
			if r.fragment = append(r.fragment, piece...); len(piece) > 0 && piece[len(piece)-1] == '}' && json.Valid(r.fragment) {
				r.event(t, r.fragment, weight)
				r.fragment = nil // a feature's name may refer to it
			}
		}
	}
}

// event reads the two events of Stake Engine's math-sdk that matter: "reveal" and "winInfo".
func (r *winReader) event(t *partTally, event jsonText, weight uint64) {
	var kind, wins, feature jsonText
	for key, value := range event.members {
		switch string(key) {
		case "type":
			kind = value.unquoted()
		case "wins":
			wins = value
		case "gameType":
			feature = value.name()
		}
	}
	switch {
	case string(kind) == "reveal" && len(feature) > 0:
		r.spins = append(r.spins, bookSpin{feature: feature})
	case string(kind) == "winInfo":
		for text := range wins.elements {
			win, spin := readWin(text), &r.spins[len(r.spins)-1]
			t.list(spin.feature, &win, weight)
			spin.listed = saturate(spin.listed, win.amount)
		}
	}
}

// payBook divides a book's payout among its spins. The last one gets whatever is not listed.
func (r *winReader) payBook(t *partTally, paid, weight uint64) {
	for i, spin := range r.spins {
		share := min(spin.listed, paid)
		if i == len(r.spins)-1 {
			share = paid
		}
		t.pay(spin.feature, share, weight)
		paid -= share
	}
}
