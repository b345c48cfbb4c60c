package gate

import (
	"fmt"
	"html/template"
	"strings"

	"github.com/edgereel/edgereel/gamelogic/breakdown"
)

// plotBreakdown draws a bar for each of the largest parts of the RTP. A symbol's bar has a segment for each count.
func plotBreakdown(title string, rows []breakdown.Row) template.HTML {
	const maxBars, barStep, left, right = 24, 20, 120, 640
	rows = rows[:min(len(rows), maxBars)]
	most := 0.0
	for _, row := range rows {
		most = max(most, row.RTP)
	}
	if most == 0 {
		return ""
	}
	x, text := scale{0, most, left, right}, template.HTMLEscapeString
	var b strings.Builder
	fmt.Fprintf(&b, `<svg viewBox="0 0 %g %d" role="img" aria-label="%s">`, plotWidth, barStep*len(rows)+4, text(title))
	for i, row := range rows {
		y, from, segments := barStep*i+4, 0.0, row.Counts
		if segments == nil && row.RTP > 0 {
			segments = []breakdown.Row{row}
		}
		fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end">%s</text>`, left-8, y+11, text(fmt.Sprintf("%.18s", row.Name)))
		for _, s := range segments {
			width := x.at(s.RTP) - left
			fmt.Fprintf(&b, `<rect class="bar" x="%.1f" y="%d" width="%.1f" height="14"><title>%s: %s</title></rect>`, x.at(from), y, max(0.5, width-1), text(s.Name), s.Percent())
			if row.Counts != nil && width >= 20 {
				fmt.Fprintf(&b, `<text class="inside" x="%.1f" y="%d" text-anchor="middle">%s</text>`, x.at(from)+width/2, y+11, text(s.Name))
			}
			from += s.RTP
		}
		fmt.Fprintf(&b, `<text x="%.1f" y="%d">%.2f %%</text>`, x.at(from)+6, y+11, 100*row.RTP)
	}
	b.WriteString("</svg>")
	return template.HTML(b.String()) //nolint:gosec // numbers, and names that were escaped
}
