package studio

import (
	"time"

	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/gamelogic/gate"
)

// follow prints the progress of a check or measurement. It also prints the estimated
// duration if that is long, and again whenever it has changed by half.
func (p *Progress) follow(cfg *gate.Config) {
	if cputime.Used() > 0 {
		cfg.CPUTime = cputime.Used
	}
	var stage gate.Stage
	var last uint64
	cfg.Progress = func(s gate.Stage, done, total uint64) {
		if s != stage || done < last { // progress restarts for each enumeration
			stage = s
			p.begin(string(s))
		}
		last = done
		p.tell(done, max(done, total))
	}
	var told gate.Estimate
	cfg.Estimate = func(e gate.Estimate) {
		if stage == gate.StageSimulate {
			p.remaining = e.Remaining
		}
		if e.OverBudget == told.OverBudget && (e.Needed < 20*time.Second || (e.Needed-told.Needed).Abs() < told.Needed/2) {
			return
		}
		told = e
		if e.OverBudget {
			p.say("estimate: this needs about %s of CPU time, but --budget is %s, so the result will be less precise", e.Needed.Round(time.Second), cfg.Budget)
		} else {
			p.say("estimate: about %s of CPU time, %s from now if the cores are idle", e.Needed.Round(time.Second), e.Remaining.Round(time.Second))
		}
	}
}
