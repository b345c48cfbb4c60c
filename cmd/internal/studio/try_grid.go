package studio

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/edgereel/edgereel/internal/termtext"
)

// gridText holds the cells of a screen as they are printed.
type gridText struct {
	reels [][]string
	// top holds the sideways reel's symbol above each reel, or "". It is nil if there is no such reel.
	top []string
}

// gridMarks are the fields that a grid shows, in the order in which they are applied.
var gridMarks = []string{"values", "held", "top_reel"}

// takeGrid builds the grid of a screen, and returns the fields that it does not show. Those include
// marks that do not fit the grid. The grid is nil if the screen has none.
func takeGrid(fields []field) (*gridText, []field) {
	var reels [][]json.RawMessage
	at := slices.IndexFunc(fields, func(f field) bool { return f.name == "grid" })
	if at < 0 || json.Unmarshal(fields[at].value, &reels) != nil || len(reels) == 0 {
		return nil, fields
	}
	g := &gridText{reels: make([][]string, len(reels))}
	for reel, symbols := range reels {
		for _, symbol := range symbols {
			g.reels[reel] = append(g.reels[reel], flat(symbol))
		}
	}
	rest := slices.Delete(slices.Clone(fields), at, at+1)
	for _, name := range gridMarks {
		if at := slices.IndexFunc(rest, func(f field) bool { return f.name == name }); at >= 0 && g.apply(rest[at]) {
			rest = slices.Delete(rest, at, at+1)
		}
	}
	return g, rest
}

// apply adds one of gridMarks to the grid, and reports whether it fits.
func (g *gridText) apply(f field) bool {
	switch f.name {
	case "values":
		return g.mark(f.value, 3, func(cell string, entry []json.RawMessage) string { return cell + "=" + flat(entry[2]) })
	case "held":
		return g.mark(f.value, 2, func(cell string, _ []json.RawMessage) string { return "[" + cell + "]" })
	}
	var ends []uint
	if json.Unmarshal(f.value, &ends) != nil || len(ends) != 2 || ends[0] > ends[1] || ends[1] >= uint(len(g.reels)) ||
		slices.ContainsFunc(g.reels[ends[0]:ends[1]+1], func(reel []string) bool { return len(reel) == 0 }) {
		return false
	}
	g.top = make([]string, len(g.reels))
	for reel := ends[0]; reel <= ends[1]; reel++ {
		g.top[reel], g.reels[reel] = g.reels[reel][0], g.reels[reel][1:]
	}
	return true
}

// mark changes the cells of a list whose entries start with a reel and a row, unless one of them does not fit.
func (g *gridText) mark(list json.RawMessage, length int, change func(cell string, entry []json.RawMessage) string) bool {
	var entries [][]json.RawMessage
	var places [][2]uint // an array ignores further elements
	if json.Unmarshal(list, &entries) != nil || json.Unmarshal(list, &places) != nil {
		return false
	}
	for i, at := range places {
		if len(entries[i]) != length || at[0] >= uint(len(g.reels)) || at[1] >= uint(len(g.reels[at[0]])) {
			return false
		}
	}
	for i, at := range places {
		g.reels[at[0]][at[1]] = change(g.reels[at[0]][at[1]], entries[i])
	}
	return true
}

// print shows the reels side by side, as a player sees them.
func (g *gridText) print(w io.Writer) {
	var b bytes.Buffer
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	line := func(label string, cell func(reel int) string) {
		fmt.Fprintf(table, "  %-7s", label)
		for reel := range g.reels {
			fmt.Fprintf(table, "%s\t", termtext.Line(cell(reel)))
		}
		fmt.Fprintln(table)
	}
	if g.top != nil {
		line("top", func(reel int) string { return g.top[reel] })
	}
	rows := 0
	for _, reel := range g.reels {
		rows = max(rows, len(reel))
	}
	for row := range rows {
		line("grid", func(reel int) string {
			if row < len(g.reels[reel]) {
				return g.reels[reel][row]
			}
			return "-"
		})
	}
	_ = table.Flush() // into a buffer
	for line := range strings.Lines(b.String()) {
		fmt.Fprintln(w, strings.TrimRight(line, " \n"))
	}
}
