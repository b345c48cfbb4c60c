package breakdown

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/termtext"
)

// maxCounts is the number of rows of a symbol. The last one also covers all higher counts.
const maxCounts = 8

// maxColumns is the number of features next to each other. The last column also covers all smaller features.
const maxColumns = 5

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

// SymbolRows returns a row for each symbol, one for its collections, and a last one for what is not attributed.
func (b *Parts) SymbolRows() (rows []Row) {
	var wins, collections Row
	for i, s := range b.Symbols {
		wins.addCount(s.Count, s.RTP-s.CollectRTP, s.Hits-s.CollectHits)
		collections.addCount(s.Count, s.CollectRTP, s.CollectHits)
		if i+1 == len(b.Symbols) || s.Symbol != b.Symbols[i+1].Symbol {
			wins.Name, collections.Name = rowName(s.Symbol, ""), rowName(s.Symbol, KindCollect)
			rows, wins, collections = append(rows, wins, collections), Row{}, Row{}
		}
	}
	rows = slices.DeleteFunc(rows, func(r Row) bool { return r.Counts == nil })
	return append(rows, Row{Name: "not attributed", RTP: b.Unattributed})
}

func rowName(symbol, kind string) string {
	if kind == KindCollect {
		return termtext.Line(symbol) + " collected"
	}
	return termtext.Line(symbol)
}

func (r *Row) addCount(count uint64, rtp, hits float64) {
	if rtp == 0 && hits == 0 {
		return
	}
	if len(r.Counts) < maxCounts {
		r.Counts = append(r.Counts, Row{Name: fmt.Sprint(count)})
	}
	last := &r.Counts[len(r.Counts)-1]
	if last.Hits > 0 {
		last.Name = strings.TrimSuffix(last.Name, "+") + "+"
	}
	r.RTP, r.Hits, last.RTP, last.Hits = r.RTP+rtp, r.Hits+hits, last.RTP+rtp, last.Hits+hits
}

// ByFeature returns the cells of a table with a row for each symbol and a column for each feature, the largest
// first. The first row has the headings. The table is empty unless several features list wins.
func (b *Parts) ByFeature() [][]string {
	var features []string
	listed := map[string]float64{}
	for _, s := range b.SymbolFeatures {
		if _, seen := listed[s.Feature]; !seen {
			features = append(features, s.Feature)
		}
		listed[s.Feature] += s.RTP
	}
	if len(features) < 2 {
		return nil
	}
	slices.SortStableFunc(features, func(x, y string) int { return cmp.Compare(listed[y], listed[x]) })
	columns, table := min(len(features), maxColumns), [][]string{{"symbol"}}
	for _, name := range features[:columns] {
		table[0] = append(table[0], termtext.Line(name))
	}
	if len(features) > columns {
		table[0][columns] = "others"
	}
	sums := make([]Row, columns)
	for i, s := range b.SymbolFeatures {
		sums[min(slices.Index(features, s.Feature), columns-1)].RTP += s.RTP
		if rest := b.SymbolFeatures[i+1:]; len(rest) == 0 || rest[0].Symbol != s.Symbol || rest[0].Kind != s.Kind {
			row := []string{rowName(s.Symbol, s.Kind)}
			for _, sum := range sums {
				row = append(row, sum.Percent())
			}
			table = append(table, row)
			clear(sums)
		}
	}
	return table
}

// WriteText prints the tables for a terminal. It prints nothing if b is nil.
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
	byFeature := b.ByFeature()
	for _, row := range byFeature {
		fmt.Fprintf(&text, "\n%-18s", row[0])
		for i, cell := range row[1:] {
			fmt.Fprintf(&text, " %*s", max(11, len(byFeature[0][i+1])), cell)
		}
	}
	if byFeature != nil {
		text.WriteString("\n")
	}
	_, err := io.WriteString(w, text.String())
	return err
}
