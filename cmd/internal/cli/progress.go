package cli

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/schollz/progressbar/v3"
)

// progress shows how much work has been done, as a bar on a terminal and as lines
// of text otherwise. Only the run goroutine prints; add and set just update counters.
type progress struct {
	done  atomic.Int64
	total atomic.Int64
	words progressWords
	out   io.Writer
	bar   *progressbar.ProgressBar
	stop  chan struct{}
	ended chan struct{}
}

// progressWords names the work, such as "playing", "played" and "rounds".
type progressWords struct{ doing, did, unit string }

// startProgress starts the display. total is 0 if it is not known yet.
func startProgress(out io.Writer, words progressWords, total int, bar bool) *progress {
	p := &progress{words: words, out: out, stop: make(chan struct{}), ended: make(chan struct{})}
	p.total.Store(int64(total))
	if bar {
		p.bar = progressbar.NewOptions(max(total, 1), progressbar.OptionSetWriter(out), progressbar.OptionSetDescription(words.doing),
			progressbar.OptionShowCount(), progressbar.OptionShowIts(), progressbar.OptionSetItsString(words.unit),
			progressbar.OptionSetPredictTime(true), progressbar.OptionThrottle(50*time.Millisecond), progressbar.OptionClearOnFinish())
	}
	go p.run()
	return p
}

func (p *progress) add(rounds int) { p.done.Add(int64(rounds)) }

func (p *progress) set(done, total uint64) {
	p.total.Store(int64(total))
	p.done.Store(int64(done))
}

func (p *progress) run() {
	defer close(p.ended)
	every := 2 * time.Second
	if p.bar != nil {
		every = 100 * time.Millisecond
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			p.show()
		case <-p.stop:
			if p.bar != nil {
				p.show()
				_ = p.bar.Finish()
			}
			return
		}
	}
}

func (p *progress) show() {
	done, total := p.done.Load(), p.total.Load()
	switch {
	case total == 0:
	case p.bar == nil:
		fmt.Fprintf(p.out, "%s %d of %d %s\n", p.words.did, done, total, p.words.unit)
	default:
		if p.bar.GetMax64() != total {
			p.bar.ChangeMax64(total)
		}
		_ = p.bar.Set64(done)
	}
}

func (p *progress) end() {
	close(p.stop)
	<-p.ended
}
