package table

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic"
)

// book is Stake Engine's term for one precomputed round. Its other fields, such as
// criteria and win subtotals, are for the studio and are not shown to players.
type book struct {
	ID     *uint64           `json:"id"`
	Payout *uint64           `json:"payoutMultiplier"`
	Events []json.RawMessage `json:"events"`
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

// split divides a round, at event boundaries, into one presentation per step:
//
//	{"id":17,"part":1,"parts":2,"events":[…]}
//	{"id":17,"part":2,"parts":2,"payoutMultiplier":1150,"events":[…]}
//
// Only the last part contains the payout.
func (b *book) split() ([][]byte, error) {
	type span struct{ from, to int }
	spans, size, from := []span(nil), 0, 0
	for i, e := range b.Events {
		if len(e)+1 > roomForEvents {
			return nil, fmt.Errorf("event %d of book %d has %d bytes: a step shows at most %d", i, *b.ID, len(e), roomForEvents-1)
		}
		if size+len(e)+1 > roomForEvents {
			spans, size, from = append(spans, span{from, i}), 0, i
		}
		size += len(e) + 1
	}
	spans = append(spans, span{from, len(b.Events)})
	if len(spans) > maxParts {
		return nil, fmt.Errorf("book %d needs %d steps: at most %d", *b.ID, len(spans), maxParts)
	}
	parts := make([][]byte, len(spans))
	for i, s := range spans {
		p := append(frame(*b.ID, *b.Payout, i+1, len(spans)), '[')
		for j, e := range b.Events[s.from:s.to] {
			if j > 0 {
				p = append(p, ',')
			}
			p = append(p, e...)
		}
		parts[i] = append(p, `]}`...)
	}
	return parts, nil
}
