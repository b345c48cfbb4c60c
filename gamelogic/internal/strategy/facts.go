package strategy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"unicode"
	"unicode/utf8"
)

// view is the visible history of a round: its last step, and a link to the earlier ones.
type view struct {
	move           Move
	presentation   []byte
	earlier, first *view
	steps, bytes   int // of the whole history
}

// then returns the history after a further step. v is nil before the first one.
func (v *view) then(move Move, presentation []byte) *view {
	next := &view{move: move, presentation: presentation, earlier: v, steps: 1, bytes: len(presentation)}
	if next.first = next; v != nil {
		next.first, next.steps, next.bytes = v.first, v.steps+1, v.bytes+len(presentation)
	}
	return next
}

const (
	// rememberedSteps is how many of the latest steps yield facts. The first step always does.
	rememberedSteps = 4
	// maxListFacts limits the facts from the lists in a presentation, so that a long cascade
	// cannot crowd out the fields that follow it.
	maxListFacts = 256
	// Of a text, the first leadingPieces and the last trailingPieces words and bytes are facts.
	leadingPieces  = 32
	trailingPieces = 4
	// maxNameBytes is the length up to which a string of letters is taken to be a symbol's name.
	maxNameBytes = 12
)

// factReader splits what is known at a decision into named values, such as card = 7. A strategy
// can then depend on the card, although the reels around it differ in every round.
type factReader struct {
	emit      func(name, value []byte) // it must not keep the slices
	wanted    string                   // if not empty, facts with other names may be left out
	listFacts int
	text      []byte // the JSON that remains to be read
}

// skips reports whether no fact whose name starts with prefix is needed.
func (r *factReader) skips(prefix []byte) bool {
	return r.wanted != "" && (len(prefix) > len(r.wanted) || r.wanted[:len(prefix)] != string(prefix))
}

// shown emits the facts that a player can see.
func (r *factReader) shown(at position, stakeMinor int64) {
	r.emit([]byte("the step"), strconv.AppendInt(nil, int64(at.view.steps), 10))
	r.number([]byte("the win so far in percent of the stake"), strconv.AppendFloat(nil, 100*float64(at.wonMinor)/float64(stakeMinor), 'f', 0, 64))
	v, name := at.view, make([]byte, 0, 128)
	for age := 0; v != nil && age < rememberedSteps; age, v = age+1, v.earlier {
		if age > 0 {
			name = fmt.Appendf(name[:0], "%d back: ", age)
		}
		r.step(name, v)
	}
	if at.view.steps > 1 {
		r.step(append(name[:0], "first step: "...), at.view.first)
	}
}

// state emits the facts that only the module knows.
func (r *factReader) state(state []byte) {
	r.emit([]byte("the state"), fmt.Appendf(nil, "%x", state))
	var name, value []byte
	for i, b := range state[:min(len(state), maxListFacts)] {
		name, value = strconv.AppendInt(append(name[:0], "state byte "...), int64(i), 10), strconv.AppendInt(value[:0], int64(b), 10)
		r.emit(name, value)
	}
}

func (r *factReader) step(prefix []byte, v *view) {
	if r.skips(prefix) {
		return
	}
	r.emit(append(prefix, "the move"...), fmt.Appendf(nil, "%s %d", v.move.Action, v.move.Choice))
	if !json.Valid(v.presentation) {
		r.string(append(prefix, "the presentation"...), v.presentation)
		return
	}
	r.text, r.listFacts = v.presentation, 0
	r.value(prefix, false)
	r.whole(append(prefix, "the presentation"...), v.presentation)
}

// whole emits a text as one value, provided that a checkpoint can store it.
func (r *factReader) whole(name, text []byte) {
	if len(text) <= 4*leadingPieces && utf8.Valid(text) {
		r.emit(name, text)
	}
}

// token returns the next bracket, quoted string or literal of valid JSON.
func (r *factReader) token() (token []byte) {
	text, end := bytes.TrimLeft(r.text, ",: \t\r\n"), 1
	switch text[0] {
	case '{', '}', '[', ']':
	case '"':
		for ; text[end] != '"'; end++ {
			if text[end] == '\\' {
				end++
			}
		}
		end++
	default:
		if end = bytes.IndexAny(text, ",]} \t\r\n"); end < 0 {
			end = len(text)
		}
	}
	r.text = text[end:]
	return text[:end]
}

// value emits the next JSON value, or returns false at the end of a list.
func (r *factReader) value(path []byte, inList bool) bool {
	token := r.token()
	switch token[0] {
	case ']':
		return false
	case '[':
		n := int64(0)
		for r.value(append(strconv.AppendInt(append(path, '['), n, 10), ']'), true) {
			n++
		}
		path, token = append(path, " length"...), strconv.AppendInt(nil, n, 10)
	case '{':
		for key := r.token(); key[0] != '}'; key = r.token() {
			r.value(append(append(path, '.'), key[1:min(len(key)-1, 2*leadingPieces)]...), inList)
		}
		return true
	}
	if inList {
		r.listFacts++
	}
	switch {
	case inList && r.listFacts > maxListFacts, !utf8.Valid(path):
	case token[0] == '"':
		r.string(path, token[1:len(token)-1])
	default:
		r.number(path, token)
	}
	return true
}

// number emits a value and, if it is a large number, the ranges that it is in.
func (r *factReader) number(name, text []byte) {
	r.whole(name, text)
	if r.skips(name) || len(text) < 2 || text[len(text)-1] > '9' {
		return
	}
	if v, err := strconv.ParseFloat(string(text), 64); err == nil {
		r.emit(append(name, " rounded to one digit"...), rounded(v, 1))
		r.emit(append(name, " rounded to two digits"...), rounded(v, 2))
	}
}

// rounded keeps some significant digits of v. Only extreme numbers get an exponent.
func rounded(v float64, digits int) []byte {
	text := strconv.AppendFloat(make([]byte, 0, 16), v, 'g', digits, 64)
	v, _ = strconv.ParseFloat(string(text), 64)
	return strconv.AppendFloat(text[:0], v, 'g', 15, 64)
}

// string emits a text, and its words and bytes by their position from either end.
func (r *factReader) string(name, text []byte) {
	if r.skips(name) {
		return
	}
	r.number(name, text)
	if len(text) < 2 || len(text) > 2 && len(text) <= maxNameBytes && !bytes.ContainsFunc(text, func(c rune) bool { return c < 'a' || c > 'z' }) {
		return
	}
	pieces := func(unit string, n int, piece func(name []byte, i int)) {
		for i := range min(n, leadingPieces) {
			piece(strconv.AppendInt(append(name, unit...), int64(i+1), 10), i)
		}
		for i := range min(n, trailingPieces) {
			piece(append(strconv.AppendInt(append(name, unit...), int64(i+1), 10), " from the end"...), n-1-i)
		}
	}
	if words := bytes.FieldsFunc(text, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }); len(words) > 1 {
		pieces(", word ", len(words), func(name []byte, i int) { r.number(name, words[i]) })
	}
	var value []byte
	pieces(", byte ", len(text), func(name []byte, i int) {
		value = strconv.AppendQuoteRuneToASCII(value[:0], rune(text[i]))
		r.emit(name, value)
	})
}
