package breakdown

import (
	"fmt"
	"io"
	"strings"

	"github.com/edgereel/edgereel/internal/termtext"
)

// maxCounts is the number of rows of a symbol. The last one also covers all higher counts.
const maxCounts = 8

// Row is a part of the RTP.
type Row struct {
	Name      string
	RTP, Hits float64
	Counts    []Row // of a symbol
}

// Percent returns the row's RTP in percentage points.
func (r Row) Percent() string { return fmt.Sprintf("%.4f %%", 100*r.RTP) }

// OneIn returns the number of rounds for each hit, or "" if the row has no hits.
func (r Row) OneIn() string {
	switch {
	case r.Hits == 0:
		return ""
	case r.Hits < 0.001:
		return fmt.Sprintf("%.0f", 1/r.Hits)
	}
	return fmt.Sprintf("%.2f", 1/r.Hits)
}

// FeatureRows returns a row for each feature.
func (b *Parts) FeatureRows() (rows []Row) {
	for _, f := range b.Features {
		rows = append(rows, Row{Name: termtext.Line(f.Feature), RTP: f.RTP, Hits: f.Hits})
	}
	return rows
}

// SymbolRows returns a row for each symbol, and a last one for what is not attributed.
func (b *Parts) SymbolRows() (rows []Row) {
	for i, s := range b.Symbols {
		if i == 0 || s.Symbol != b.Symbols[i-1].Symbol {
			rows = append(rows, Row{Name: termtext.Line(s.Symbol)})
		}
		row := &rows[len(rows)-1]
		if len(row.Counts) < maxCounts {
			row.Counts = append(row.Counts, Row{Name: fmt.Sprint(s.Count)})
		}
		last := &row.Counts[len(row.Counts)-1]
		if last.Hits > 0 {
			last.Name = strings.TrimSuffix(last.Name, "+") + "+"
		}
		row.RTP, row.Hits, last.RTP, last.Hits = row.RTP+s.RTP, row.Hits+s.Hits, last.RTP+s.RTP, last.Hits+s.Hits
	}
	return append(rows, Row{Name: "not attributed", RTP: b.Unattributed})
}

// WriteText prints both tables for a terminal. It prints nothing if b is nil.
func (b *Parts) WriteText(w io.Writer) error {
	if b == nil {
		return nil
	}
	var text strings.Builder
	line := func(name, count, rtp, oneIn string) {
		text.WriteString(strings.TrimRight(fmt.Sprintf("%-18s %5s %11s %18s", name, count, rtp, oneIn), " ") + "\n")
	}
	table := func(title, count string, rows []Row) {
		text.WriteString("\n")
		line(title, count, "RTP", "rounds per hit")
		for _, row := range rows {
			line(row.Name, "", row.Percent(), row.OneIn())
			for _, c := range row.Counts {
				line("", c.Name, c.Percent(), c.OneIn())
			}
		}
		line("total", "", Row{RTP: b.RTP}.Percent(), "")
	}
	table("feature", "", b.FeatureRows())
	table("symbol", "count", b.SymbolRows())
	_, err := io.WriteString(w, text.String())
	return err
}
