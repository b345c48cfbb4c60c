package studio

import (
	"cmp"
	"fmt"
	"io"
	"time"
)

// Progress prints the progress of a long command. It is not safe for concurrent use.
type Progress struct {
	Out io.Writer
	// Live redraws one line several times a second. Otherwise Progress prints a line
	// after a few seconds, and then after every 10% or every minute.
	Live bool
	Now  func() time.Time

	begun, told time.Time
	before      uint64 // work already done when tell was first called
	tenth       uint64
	open        bool // a live line is on the screen
	stage       string
	remaining   time.Duration // if not 0, replaces the time that the rate suggests
}

// begin starts a named stage and resets the progress. Named stages are reported even
// if they are short.
func (p *Progress) begin(stage string) {
	p.end()
	p.stage, p.begun, p.told, p.before, p.tenth = stage+" ", time.Time{}, time.Time{}, 0, 0
	p.remaining = 0
}

// short is the minimum amount of work, such as a number of rounds, for which progress
// is shown. It does not apply to named stages (see Progress.begin).
const short = 1 << 20

// tell updates the progress, and prints it if an update is due.
func (p *Progress) tell(done, total uint64) {
	if total < short && p.stage == "" || total == 0 {
		return
	}
	now := p.Now()
	if p.begun.IsZero() {
		p.begun, p.before = now, done
		return
	}
	if !p.due(now, done/(total/10+1)) {
		return
	}
	p.told, p.tenth = now, done/(total/10+1)
	left := "?"
	if fresh, took := float64(done-p.before), now.Sub(p.begun).Seconds(); fresh > 0 && took > 0 {
		left = fmt.Sprintf("%.3g a second, %s", fresh/took, cmp.Or(p.remaining, time.Duration(float64(total-done)/fresh*took*float64(time.Second))).Round(time.Second))
	}
	begin, end := "", "\n"
	if p.Live {
		begin, end, p.open = "\r\x1b[K", "", true
	}
	fmt.Fprintf(p.Out, "%s%s%5.1f %%  %d of %d, %s left%s", begin, p.stage, 100*float64(done)/float64(total), done, total, left, end)
}

// due reports whether it is time to print an update.
func (p *Progress) due(now time.Time, tenth uint64) bool {
	switch {
	case p.Live:
		return now.Sub(p.told) >= 200*time.Millisecond
	case p.told.IsZero():
		return tenth > p.tenth || now.Sub(p.begun) >= 3*time.Second
	}
	return tenth > p.tenth || now.Sub(p.told) >= time.Minute
}

// say prints a message on its own line.
func (p *Progress) say(format string, args ...any) {
	p.end()
	fmt.Fprintf(p.Out, format+"\n", args...)
}

// end prints a newline if a progress line is being redrawn on the terminal.
func (p *Progress) end() {
	if p.open {
		fmt.Fprintln(p.Out)
		p.open = false
	}
}
