package canary

import (
	"context"
	"fmt"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// overpayAlpha bounds the probability that a mode's tallies ever show that it overpays although
// it does not. choiceTail bounds a supermartingale, so by Ville's inequality the test can be
// repeated at every poll without spending more.
const overpayAlpha = 1e-6

// Limits holds what a mode may return per unit of cost under any strategy.
type Limits struct {
	MinRTP, MaxRTP, MaxWin float64
}

// Finding is a failed test of one mode.
type Finding struct {
	Mode, Reason string
	// Overpays is true if the mode exceeds its MaxRTP. Otherwise it deviates from its report.
	Overpays bool
}

// Alarms records the findings about releases.
type Alarms interface {
	// Limits returns the limits of a version by mode.
	Limits(c Canary) (map[string]Limits, error)
	// Raise records a finding. It is idempotent, and is called again at every poll.
	Raise(ctx context.Context, c Canary, f Finding)
	// Overpayment returns the evidence of a version's recorded alarm for overpayment, or "".
	// The alarm need not have come from Raise.
	Overpayment(c Canary) string
}

// exceededBy returns the evidence that the rounds return more than MaxRTP, or "". It needs no
// distribution, so it also covers modes whose strategies the check left open.
func (l Limits) exceededBy(t *wallet.Tally) string {
	law := Law{Best: l.MaxRTP, atoms: []atom{{x: l.MaxWin}}}
	mean := float64(t.ReturnX1000000) / 1e6 / float64(max(t.Rounds, 1))
	if law.choiceTail(t, mean) < overpayAlpha {
		return fmt.Sprintf("%d rounds of all players have an RTP of %.4f, but no strategy should return more than %.4f", t.Rounds, mean, l.MaxRTP)
	}
	return ""
}

// allowFor widens the range of a mode with choices, because players may find better and worse
// strategies than the check tried.
func (l *Law) allowFor(limits Limits) {
	if l != nil && l.Choice {
		l.Worst, l.Best = min(l.Worst, limits.MinRTP), max(l.Best, limits.MaxRTP)
	}
}

// raise tests a version's modes for overpayment, and passes on all findings so far.
func (s *Service) raise(ctx context.Context, c subject, w *watched, looks []Look) {
	if s.cfg.Alarms == nil {
		return
	}
	for _, t := range mergeBuckets(w.shards, c.Module, (*edgereelv1.ShardTallies).GetBegun) {
		if limits, ok := w.limits[t.Mode]; ok {
			if reason := limits.exceededBy(&t); reason != "" {
				s.cfg.Alarms.Raise(ctx, c.Canary, Finding{Mode: t.Mode, Reason: reason, Overpays: true})
			}
		}
	}
	for _, k := range looks {
		if reason := k.alarm(w.watch.laws[k.Mode]); reason != "" {
			w.deviations[k.Mode] = reason
		}
	}
	for _, mode := range slices.Sorted(maps.Keys(w.deviations)) {
		s.cfg.Alarms.Raise(ctx, c.Canary, Finding{Mode: mode, Reason: w.deviations[mode]})
	}
}
