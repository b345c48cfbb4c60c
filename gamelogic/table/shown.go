package table

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
)

// frame returns the JSON prefix of a step's presentation: the book ID, the part number
// and, in the last part, the payout.
func frame(id, payoutX100 uint64, part, parts int) []byte {
	p := append([]byte(`{"id":`), strconv.FormatUint(id, 10)...)
	p = fmt.Appendf(p, `,"part":%d,"parts":%d`, part, parts)
	if part == parts {
		p = fmt.Appendf(p, `,"payoutMultiplier":%d`, payoutX100)
	}
	return p
}

// CheckShown verifies that each row with a nonzero weight has a readable presentation
// that shows the row's payout. It returns ErrFormat otherwise. The check is needed
// because a file that Import did not write could show one win and pay another. It
// could also make winning rounds unreadable, so that they never pay.
// It reports how many rows it has checked.
func (g *Game) CheckShown(ctx context.Context, progress func(done, total uint64)) error {
	var done, total uint64
	for _, m := range g.modes {
		total += uint64(len(m.rows))
	}
	for _, m := range g.modes {
		for _, at := range m.fileOrder() {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if done++; done%1024 == 0 {
				progress(done, total)
			}
			if m.weight(at) == 0 {
				continue
			}
			if err := g.checkRow(m, &m.rows[at]); err != nil {
				return err
			}
		}
	}
	return nil
}

// fileOrder lists the rows so that each block is decompressed only once.
func (m *mode) fileOrder() []int {
	order := make([]int, len(m.rows))
	for at := range order {
		order[at] = at
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(m.rows[a].part, m.rows[b].part) })
	return order
}

// WinningBooks calls visit with the presentations of each row of a mode that can be drawn and pays.
func (g *Game) WinningBooks(ctx context.Context, mode string, visit func(prize Prize, parts [][]byte)) error {
	m, err := g.mode(mode)
	if err != nil {
		return err
	}
	for _, at := range m.fileOrder() {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if prize := (Prize{m.rows[at].payoutX100, m.weight(at)}); prize.PayoutX100 > 0 && prize.Weight > 0 {
			parts, err := g.readParts(m, at)
			if err != nil {
				return fmt.Errorf("mode %s, book %d: %w", m.Name, m.rows[at].id, err)
			}
			visit(prize, parts)
		}
	}
	return nil
}

// skipFragment removes a leading fragment field, if it is a valid JSON string.
func skipFragment(fields []byte) []byte {
	text, found := bytes.CutPrefix(fields, []byte(fragmentField))
	text, closed := bytes.CutSuffix(text, []byte(noEvents))
	if found && closed && bytes.HasPrefix(text, []byte(`"`)) && json.Valid(text) {
		return []byte(noEvents)
	}
	return fields
}

func (g *Game) checkRow(m *mode, r *row) error {
	for i := range r.parts {
		shown, err := g.read(m, r.part+i)
		if err != nil {
			return fmt.Errorf("mode %s, book %d: %w", m.Name, r.id, err)
		}
		fields, framed := bytes.CutPrefix(shown, frame(r.id, r.payoutX100, int(i)+1, int(r.parts)))
		if g.format >= formatTwo && i+1 < r.parts {
			fields = skipFragment(fields)
		}
		events, named := bytes.CutPrefix(fields, []byte(eventsField))
		list, closed := bytes.CutSuffix(events, []byte("}"))
		// Allow nothing after the event list, since a second payout field could hide
		// there.
		if !framed || !named || !closed || !bytes.HasPrefix(list, []byte("[")) || !json.Valid(list) {
			return damaged("mode %s: a row of book %d pays %d hundredths of the stake, and its player is shown %.80q", m.Name, r.id, r.payoutX100, shown)
		}
	}
	return nil
}
