package paytable

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/breakdown"
)

// scatterSymbol is the symbol of a scatter_win, unless the screens name another.
const scatterSymbol = "scatter"

// asBrowsers lets the last of two equal keys count. Keys are case-sensitive, as in a browser.
var asBrowsers = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// word is the text of a JSON string or number. It is empty for any other value.
type word string

func (w *word) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	*w = ""
	if kind := d.PeekKind(); kind != '"' && kind != '0' {
		return d.SkipValue()
	}
	token, err := d.ReadToken()
	if err == nil {
		*w = word(token.String())
	}
	return err
}

func (w word) whole() (int64, bool) {
	n, err := strconv.ParseInt(string(w), 10, 64)
	return n, err == nil && n >= 0
}

// presentation has the fields of games/README.md that explain a win. A field of another shape is ignored.
type presentation struct {
	Version        word           `json:"v"`
	Grid           jsontext.Value `json:"grid"`
	Wins           jsontext.Value `json:"wins"`
	Lines          jsontext.Value `json:"lines"`
	Multiplier     word           `json:"multiplier"`
	LimitReached   jsontext.Value `json:"limit_reached"`
	Scatters       word           `json:"scatters"`
	ScatterWin     word           `json:"scatter_win"`
	ScatterSymbols jsontext.Value `json:"scatter_symbols"`
}

// entry is an element of a presentation's list of wins.
type entry struct {
	Symbol     word `json:"symbol"`
	Count      word `json:"count"`
	Kind       word `json:"kind"`
	Ways       word `json:"ways"`
	Multiplier word `json:"multiplier"`
	Win        word `json:"win"`
}

// decode returns the zero value if the text does not have the shape of T.
func decode[T any](text []byte) (value T) {
	if len(text) == 0 || json.Unmarshal(text, &value, asBrowsers) != nil {
		var zero T
		return zero
	}
	return value
}

// entries returns the list of wins. An element that is not an object becomes an empty entry.
func (p *presentation) entries() (entries []entry) {
	list := p.Wins
	if list.Kind() != '[' {
		list = p.Lines
	}
	for _, text := range decode[[]jsontext.Value](list) {
		entries = append(entries, decode[entry](text))
	}
	return entries
}

// read returns the win of an entry. It returns false if the entry lacks a symbol, a count or an amount.
func (p *presentation) read(e entry) (win, bool) {
	if e.Kind == breakdown.KindCollect {
		return win{symbol: string(e.Symbol), collects: true}, true
	}
	count, counted := e.Count.whole()
	amount, priced := e.Win.whole()
	return win{
		symbol:         string(e.Symbol),
		count:          count,
		amount:         amount,
		ways:           e.Ways,
		multiplier:     e.Multiplier,
		stepMultiplier: p.Multiplier,
		capped:         p.LimitReached.Kind() == 't',
	}, e.Symbol != "" && counted && priced
}

// scatterEntry returns the step's scatter_win as an entry, if there is one.
func (p *presentation) scatterEntry() (entry, bool) {
	amount, _ := p.ScatterWin.whole()
	return entry{Symbol: scatterSymbol, Count: p.Scatters, Win: p.ScatterWin}, amount > 0
}

// possibleScatters returns the symbols that the step's scatter_win may be for.
func (p *presentation) possibleScatters() []word {
	if marked := decode[[]word](p.ScatterSymbols); len(marked) == 1 {
		return marked
	}
	counts := map[word]int64{}
	for _, reel := range decode[[][]word](p.Grid) {
		for _, symbol := range reel {
			counts[symbol]++
		}
	}
	scatters, _ := p.Scatters.whole()
	maps.DeleteFunc(counts, func(_ word, count int64) bool { return count != scatters })
	return slices.Collect(maps.Keys(counts))
}
