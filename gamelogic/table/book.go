package table

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/edgereel/edgereel/gamelogic"
)

// book is Stake Engine's term for one precomputed round. Its other fields, such as
// criteria and win subtotals, are for the studio and are not shown to players.
type book struct {
	ID     *number           `json:"id"`
	Payout *number           `json:"payoutMultiplier"`
	Events []json.RawMessage `json:"events"`
}

// number is a whole number, which Python may have written as a float.
type number uint64

// UnmarshalJSON accepts 1150 and 1150.0.
func (n *number) UnmarshalJSON(text []byte) error {
	v, err := whole(string(text))
	if err != nil {
		return fmt.Errorf("%.40s is not an unsigned 64-bit number", text)
	}
	*n = number(v)
	return nil
}

func parseBook(line []byte) (*book, error) {
	var b book
	if err := json.Unmarshal(line, &b); err != nil {
		return nil, fmt.Errorf("is not a valid book: %w", err)
	}
	if b.ID == nil || b.Payout == nil || b.Events == nil {
		return nil, errors.New("is not a valid book: id, payoutMultiplier and events are required")
	}
	return &b, nil
}

// roomForEvents is the number of bytes left for events in a presentation, after its
// JSON envelope.
const roomForEvents = gamelogic.MaxPresentation - 160

// These are the fields that follow a presentation's frame.
const (
	eventsField   = `,"events":`
	fragmentField = `,"fragment":`
	noEvents      = eventsField + `[]}`
)

// split divides a round, at event boundaries, into one presentation per step:
//
//	{"id":17,"part":1,"parts":2,"events":[…]}
//	{"id":17,"part":2,"parts":2,"payoutMultiplier":1150,"events":[…]}
//
// Only the last part contains the payout. fragmented reports whether an event was too
// large for one step and had to be divided too.
func (b *book) split() (parts [][]byte, fragmented bool, err error) {
	size, from := 0, 0
	for i, e := range b.Events {
		if size+len(e)+1 > roomForEvents && i > 0 {
			parts, size, from = append(parts, eventList(b.Events[from:i])), 0, i
		}
		if len(e)+1 <= roomForEvents {
			size += len(e) + 1
			continue
		}
		pieces, err := fragments(e)
		if err != nil {
			return nil, false, fmt.Errorf("event %d of book %d: %w", i, *b.ID, err)
		}
		parts, from, fragmented = append(parts, pieces...), i+1, true
	}
	parts = append(parts, eventList(b.Events[from:]))
	if len(parts) > maxParts {
		return nil, false, fmt.Errorf("book %d needs %d steps: at most %d", *b.ID, len(parts), maxParts)
	}
	for i, fields := range parts {
		parts[i] = append(frame(uint64(*b.ID), uint64(*b.Payout), i+1, len(parts)), fields...)
	}
	return parts, fragmented, nil
}

// eventList returns the end of a presentation that shows whole events.
func eventList(events []json.RawMessage) []byte {
	p := []byte(eventsField + "[")
	for i, e := range events {
		if i > 0 {
			p = append(p, ',')
		}
		p = append(p, e...)
	}
	return append(p, `]}`...)
}

// fragments returns the ends of the presentations that carry one event's JSON text in
// pieces. No piece ends inside a character.
func fragments(event json.RawMessage) ([][]byte, error) {
	// Compact JSON has no control characters, so only quotes and backslashes need escapes.
	var compact bytes.Buffer
	if err := json.Compact(&compact, event); err != nil {
		return nil, err
	}
	var pieces [][]byte
	for text := compact.Bytes(); len(text) > 0; {
		p := []byte(fragmentField + `"`)
		for len(text) > 0 && len(p)+utf8.UTFMax <= roomForEvents {
			if text[0] == '"' || text[0] == '\\' {
				p = append(p, '\\')
			}
			_, n := utf8.DecodeRune(text)
			p, text = append(p, text[:n]...), text[n:]
		}
		pieces = append(pieces, append(p, `"`+noEvents...))
	}
	return pieces, nil
}
