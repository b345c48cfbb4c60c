package gate

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// printer keeps the first error of a writer.
type printer struct {
	w   io.Writer
	err error
}

func (p *printer) printf(format string, args ...any) {
	if p.err == nil {
		_, p.err = fmt.Fprintf(p.w, format, args...)
	}
}

// WriteText writes the report for a terminal.
func (r *Report) WriteText(w io.Writer) error {
	p := &printer{w: w}
	game := "unknown game"
	if m := r.Manifest; m != nil {
		game = fmt.Sprintf("%s %s, %q", m.ID, m.Release, m.Name)
		if m.Family != "" {
			game += fmt.Sprintf(", family %s variant %s", m.Family, m.Variant)
		}
	}
	p.printf("game      %s\nmodule    %s\nPAR       %s\nprofile   %s, %d bytes, meter %d\nfuel      %d of %d at most in a step\nasked     %d or more rounds per mode, seed %d",
		game, r.ModuleDigest, or(r.PARDigest, "none"), or(r.Profile, "none"), r.ModuleBytes, r.Meter, r.Fuel.Max, r.Fuel.PerStep, r.Asked.Rounds, r.Asked.Seed)
	if r.Asked.FloorRTP != "" {
		p.printf(", floor %s", r.Asked.FloorRTP)
	}
	p.printf("\n")
	if len(r.Modes) > 0 && p.err == nil {
		p.printf("\n")
		t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
		fmt.Fprintln(t, "MODE\tCOST\tRTP DECLARED\tEXACT\tSIMULATED\t99.9 % INTERVAL\tHITS\tSD\tLARGEST")
		for _, m := range r.Modes {
			fmt.Fprintln(t, strings.Join(modeRow(&m), "\t"))
		}
		p.err = t.Flush()
	}
	for _, m := range r.Modes {
		if x := m.Simulated; x != nil && x.RepeatLargest != "" {
			p.printf("\nTo repeat the largest simulated win of mode %s: %s\n", m.Mode, x.RepeatLargest)
		}
		if proved := m.ProvedRange(); proved != "" {
			p.printf("\n%s\n", proved)
		}
		if len(m.Strategies()) > 0 {
			p.printf("\nstrategies of mode %s: RTP and 99.9 %% interval\n", m.Mode)
		}
		for _, s := range m.Strategies() {
			p.printf("  %s  %.4f  %.4f to %.4f  %s\n", mark(s.Verdict), s.RTP, s.RTPCI999[0], s.RTPCI999[1], s.Name)
		}
	}
	for _, s := range Stages() {
		first := true
		for _, c := range r.Checks {
			if c.Stage != s {
				continue
			}
			if first {
				p.printf("\n%s\n", s)
				first = false
			}
			p.printf("  %s  %s\n", mark(c.Verdict), c.Detail)
		}
	}
	for i, c := range r.evidence() {
		if i == 0 {
			p.printf("\nShown by simulation:\n")
		}
		p.printf("  %s\n", c.Detail)
	}
	p.printf("\n%s\n", r.Summary())
	list := r.Failures()
	switch open := r.Open(); {
	case r.EngineFailed():
		p.printf("\nThe module FAILS %d checks, but the game engine is at fault, and may have caused them all:\n", len(list))
	case len(list) > 0:
		p.printf("\nThe module FAILS %d checks:\n", len(list))
	case r.ContradictsRules():
		list = open
		p.printf("\nThe module NEEDS REVIEW, because it does not pay what its rules promise:\n")
	case len(open) > 0:
		list = open
		p.printf("\nThe module NEEDS REVIEW. No fault was found, but these points are open:\n")
	default:
		p.printf("\nThe module PASSES.\n")
	}
	for _, c := range list {
		p.printf("  %s: %s\n", c.Name, c.Detail)
		if c.Repeat != "" {
			p.printf("    To repeat the round: %s\n", c.Repeat)
		}
	}
	return p.err
}

func mark(v Verdict) string {
	switch v {
	case Fail:
		return "FAIL"
	case Unproved:
		return "OPEN"
	case Pass, Warn, Skip:
	}
	return string(v)
}

func or(s, instead string) string {
	if s == "" {
		return instead
	}
	return s
}

// modeRow returns a mode's table row for the text and HTML reports.
func modeRow(m *Mode) []string {
	exact, simulated, within, hits, sd, most := "-", "-", "-", "-", "-", "-"
	if x := m.Exact; x != nil && x.Countable {
		exact, hits, sd = fmt.Sprintf("%.8f", x.RTP), fmt.Sprintf("%.6f", x.HitFrequency), fmt.Sprintf("%.4f", x.SD)
		if x.MaxWinX > 0 {
			most = fmt.Sprintf("%.2f×", x.MaxWinX)
		}
	}
	if x := m.Simulated; x != nil {
		simulated, within = fmt.Sprintf("%.6f", x.RTP), fmt.Sprintf("%.4f to %.4f", x.RTPCI999[0], x.RTPCI999[1])
		if hits == "-" {
			hits, sd = fmt.Sprintf("%.6f", x.HitFrequency), fmt.Sprintf("%.4f", x.SD)
		}
		if most == "-" {
			most = fmt.Sprintf("%.2f× seen", x.MaxWinX)
		}
	}
	return []string{m.Mode, fmt.Sprintf("%.2f×", float64(m.CostMinor)/float64(m.StakeMinor)), m.Declared.RTP, exact, simulated, within, hits, sd, most}
}
