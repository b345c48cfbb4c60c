package proof

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"math/bits"
	"strings"
)

// jsonText is a part of a presentation. Its methods read billions of steps, so they do not allocate
// or validate. They stop at whatever they cannot read.
type jsonText []byte

// structural marks the bytes that can end a value or change its depth.
var structural = [256]bool{'"': true, '[': true, ']': true, '{': true, '}': true, ',': true, ':': true}

// next splits off the text before the next separator or closing bracket that is not nested.
func (t jsonText) next() (value, rest jsonText) {
	depth := 0
	for i := 0; i < len(t); i++ {
		if !structural[t[i]] {
			continue
		}
		switch t[i] {
		case '"':
			for i++; i < len(t) && t[i] != '"'; i++ {
				if t[i] == '\\' {
					i++
				}
			}
		case '[', '{':
			if depth == 0 {
				if n := t[i:].nestedLength(); n > 0 {
					i += n - 1
					continue
				}
			}
			depth++
		case ']', '}':
			if depth--; depth < 0 {
				return t[:i].trimmed(), nil
			}
		default:
			if depth == 0 {
				return t[:i].trimmed(), t[i+1:]
			}
		}
	}
	return nil, nil
}

// nestedLength returns the length of the array or object that t starts with. It reads eight bytes at a
// time, and returns 0 if it meets a backslash or runs out of whole words first.
func (t jsonText) nestedLength() int {
	const ones, low, high = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f, 0x8080808080808080
	// equal returns 1 in each byte of the word that is c, and 0 in the others.
	equal := func(word uint64, c byte) uint64 { return ^((word&low ^ ones*uint64(c)) + low | word) & high >> 7 }
	depth, quoted := uint64(1), uint64(0)
	for at := 1; at+8 <= len(t); at += 8 {
		word := binary.LittleEndian.Uint64(t[at : at+8])
		if equal(word, '\\') != 0 {
			return 0
		}
		// Multiplying by ones adds to each byte all those before it.
		quotes := (equal(word, '"') + quoted) * ones
		word |= ones * ('{' - '[')
		start := 0x80 - min(depth, 9) // a byte of sums reaches 0x80 where the depth is 0
		sums := (start + equal(word, '}')&^quotes - equal(word, '{')&^quotes) * ones
		if sums&high != 0 {
			return at + bits.TrailingZeros64(sums&high)/8 + 1
		}
		depth, quoted = depth+start-sums>>56, quotes>>56&1
	}
	return 0
}

func (t jsonText) trimmed() jsonText {
	if len(t) > 0 && t[0] > ' ' && t[len(t)-1] > ' ' {
		return t
	}
	return bytes.TrimSpace(t)
}

// inside returns what follows the opening bracket, or nil if t does not start with it.
func (t jsonText) inside(bracket byte) jsonText {
	if t = t.trimmed(); len(t) == 0 || t[0] != bracket {
		return nil
	}
	return t[1:]
}

// elements yields the values of an array.
func (t jsonText) elements(yield func(jsonText) bool) {
	for value, rest := t.inside('[').next(); len(value) > 0 && yield(value); {
		value, rest = rest.next()
	}
}

// members yields the keys of an object, without quotes, and their values.
func (t jsonText) members(yield func(key, value jsonText) bool) {
	for rest := t.inside('{'); len(rest) > 0; {
		var key, value jsonText
		key, rest = rest.next()
		if value, rest = rest.next(); len(value) == 0 || !yield(key.unquoted(), value) {
			return
		}
	}
}

func (t jsonText) unquoted() jsonText {
	if len(t) >= 2 && t[0] == '"' {
		return t[1 : len(t)-1]
	}
	return t
}

// whole returns a whole number that may be in quotes, or 0.
func (t jsonText) whole() (n uint64) {
	digits := bytes.TrimSuffix(t.unquoted(), []byte(".0")) // as Python writes some
	if len(digits) > 18 {
		return 0
	}
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0
		}
		n = n*10 + uint64(c-'0')
	}
	return n
}

// maxNameBytes is the length at which the name of a symbol or a feature is cut.
const maxNameBytes = 60

// name returns a string or a number as valid UTF-8, and nil for any other value.
func (t jsonText) name() []byte {
	if len(t) == 0 || t[0] != '"' && (t[0] < '0' || t[0] > '9') {
		return nil
	}
	name, plain := t.unquoted(), true
	for _, c := range name {
		plain = plain && c != '\\' && c < 0x80
	}
	if plain {
		return name[:min(len(name), maxNameBytes)]
	}
	var text string
	if json.Unmarshal(t, &text) != nil {
		return nil
	}
	return []byte(strings.ToValidUTF8(text[:min(len(text), maxNameBytes)], ""))
}
