package proof

import (
	"cmp"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/gamelogic/breakdown"
)

// listedWin is an entry of a presentation's list of wins.
type listedWin struct {
	symbol        []byte
	count, amount uint64
	collects      bool // whether it pays money values
}

// A key of a symbolMap has an optional feature, then the count, lineMark or collectMark, and the symbol. The
// feature follows one byte that is featureMark plus its length, so a key that starts with a digit has none.
const (
	featureMark = 'A'
	lineMark    = ' '
	collectMark = '+'
	maxKeyBytes = 2*maxNameBytes + 22
)

func (w *listedWin) appendKey(key, feature []byte) []byte {
	key = append(append(key, featureMark+byte(len(feature))), feature...)
	mark := byte(lineMark)
	if w.collects {
		mark = collectMark
	}
	return append(append(strconv.AppendUint(key, w.count, 10), mark), w.symbol...)
}

// cutFeature splits a key into its feature, which may be empty, and the rest.
func cutFeature[Key string | []byte](key Key) (feature, rest Key) {
	if len(key) == 0 || key[0] < featureMark {
		return key[:0], key
	}
	end := min(len(key), 1+int(key[0]-featureMark))
	return key[1:end], key[end:]
}

// symbolMap holds the listed wins. It forgets their features once those would take it beyond maxParts.
type symbolMap struct {
	partMap
	NoFeatures bool `json:"no_features,omitempty"`
}

func (m *symbolMap) add(key []byte, x partTotal) {
	if !m.NoFeatures && len(m.Parts) >= maxParts && m.Parts[string(key)] == nil {
		m.forgetFeatures()
	}
	if m.NoFeatures {
		_, key = cutFeature(key)
	}
	m.partMap.add(key, x)
}

func (m *symbolMap) forgetFeatures() {
	earlier := m.partMap
	*m = symbolMap{NoFeatures: true}
	m.merge(&symbolMap{partMap: earlier})
}

func (m *symbolMap) merge(x *symbolMap) {
	if x.TooMany {
		*m = symbolMap{partMap{TooMany: true}, true}
	}
	if x.NoFeatures && !m.NoFeatures {
		m.forgetFeatures()
	}
	for key, p := range x.Parts {
		if p != nil { // a damaged checkpoint may have null
			m.add([]byte(key), *p)
		}
	}
}

// symbolPart selects some of a symbol's wins. The fields that a table does not divide by are zero.
type symbolPart struct {
	symbol, feature string
	count           uint64
	collects        bool
}

// groupSymbols adds up the sums that have the same group.
func groupSymbols(sums map[string]*partSum, group func(symbolPart) symbolPart) map[symbolPart]*partSum {
	groups := map[symbolPart]*partSum{}
	for key, p := range sums {
		feature, rest := cutFeature(key)
		mark := strings.IndexAny(rest, string(lineMark)+string(collectMark))
		if mark < 0 {
			continue
		}
		part := group(symbolPart{rest[mark+1:], feature, jsonText(rest[:mark]).whole(), rest[mark] == collectMark})
		total := cmp.Or(groups[part], &partSum{})
		total.won.Add(&total.won, &p.won)
		total.hits.Add(&total.hits, &p.hits)
		groups[part] = total
	}
	return groups
}

// fillSymbols sets the fields of b that are about symbols.
func (s *partSums) fillSymbols(b *breakdown.Parts, rounds *big.Int, rtp func(won *big.Int) float64) {
	byKind := groupSymbols(s.symbols, func(p symbolPart) symbolPart { p.feature = ""; return p })
	if s.tooManySymbols || len(byKind) > maxParts {
		s.symbols = nil
	}
	bySymbol := groupSymbols(s.symbols, func(p symbolPart) symbolPart { return symbolPart{symbol: p.symbol} })
	largestFirst := func(x, y string) int {
		return cmp.Or(bySymbol[symbolPart{symbol: y}].won.Cmp(&bySymbol[symbolPart{symbol: x}].won), cmp.Compare(x, y))
	}
	rest := new(big.Int).Set(&s.paid.won)
	for part, p := range groupSymbols(s.symbols, func(p symbolPart) symbolPart { return symbolPart{symbol: p.symbol, count: p.count} }) {
		part.collects = true
		collected := cmp.Or(byKind[part], &partSum{})
		b.Symbols = append(b.Symbols, breakdown.Symbol{
			Symbol: part.symbol, Count: part.count, RTP: rtp(&p.won), Hits: ratio(&p.hits, rounds),
			CollectRTP: rtp(&collected.won), CollectHits: ratio(&collected.hits, rounds),
		})
		rest.Sub(rest, &p.won)
	}
	b.Unattributed = rtp(rest)
	slices.SortFunc(b.Symbols, func(x, y breakdown.Symbol) int {
		return cmp.Or(largestFirst(x.Symbol, y.Symbol), cmp.Compare(x.Count, y.Count))
	})

	if s.tooManyFeatures || len(s.symbols) > maxParts {
		return
	}
	for part, p := range groupSymbols(s.symbols, func(p symbolPart) symbolPart { p.count = 0; return p }) {
		if part.feature == "" { // the features were forgotten, or the checkpoint is from v0.8.0 or earlier
			b.SymbolFeatures = nil
			return
		}
		row := breakdown.SymbolFeature{Symbol: part.symbol, Feature: part.feature, RTP: rtp(&p.won), Hits: ratio(&p.hits, rounds)}
		if part.collects {
			row.Kind = breakdown.KindCollect
		}
		b.SymbolFeatures = append(b.SymbolFeatures, row)
	}
	slices.SortFunc(b.SymbolFeatures, func(x, y breakdown.SymbolFeature) int {
		return cmp.Or(largestFirst(x.Symbol, y.Symbol), cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Feature, y.Feature))
	})
}
