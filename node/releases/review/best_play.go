package review

import (
	"context"
	"errors"
	"math/big"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

// BestPlay finds the RTP of the best strategy in a release's documents. It is safe for concurrent use.
type BestPlay struct {
	Blobs *blobs.Store
	// Fetch downloads a blob unless the store has it.
	Fetch func(context.Context, blobs.Digest) error

	cache sync.Map
}

// Returns has an RTP for every mode of the release. Callers must not modify the result.
func (b *BestPlay) Returns(ctx context.Context, r *registry.Release) (map[string]*big.Rat, error) {
	key := [...]registry.Digest{r.Module, r.ParSheet, r.Report}
	cached, _ := b.cache.Load(key)
	if byMode, ok := cached.(map[string]*big.Rat); ok {
		return byMode, nil
	}
	sheet, sheetErr := readDocument(ctx, b, r.ParSheet, gate.ParsePAR)
	report, reportErr := readDocument(ctx, b, r.Report, gate.ParseReport)
	if err := errors.Join(sheetErr, reportErr); err != nil {
		return nil, err
	}
	byMode := map[string]*big.Rat{}
	for _, m := range r.Modes {
		byMode[m.Name] = bestReturn(m, sheet, report)
	}
	b.cache.Store(key, byMode)
	return byMode, nil
}

// readDocument returns an empty document for the zero digest, because a built-in game has no report.
func readDocument[T any](ctx context.Context, b *BestPlay, d registry.Digest, parse func([]byte) (*T, error)) (*T, error) {
	if d.IsZero() {
		return new(T), nil
	}
	if err := b.Fetch(ctx, blobs.Digest(d)); err != nil {
		return nil, err
	}
	text, err := b.Blobs.Read(blobs.Digest(d))
	if err != nil {
		return nil, err
	}
	return parse(text)
}

// bestReturn takes the highest of what the studio declares and what the check found. If the check
// left a mode open, the upper end of its simulation counts too.
func bestReturn(mode registry.Mode, sheet *gate.PAR, report *gate.Report) *big.Rat {
	figures := []string{mode.RTP}
	for _, m := range sheet.Modes {
		if m.Name == mode.Name {
			figures = append(figures, m.RTPOptimal)
		}
	}
	checks := slices.DeleteFunc(slices.Clone(report.Checks), func(c gate.Result) bool { return c.Mode != mode.Name })
	sampled := slices.ContainsFunc(checks, func(c gate.Result) bool { return c.Name == "strategies" })
	for _, m := range report.Modes {
		// Sampled strategies tighten a bound that enumeration left loose.
		if m.Mode == mode.Name && m.Exact != nil && (!m.Exact.OnlyBounds || !sampled) {
			figures = append(figures, m.Exact.RTPOptimal)
		}
	}
	best := new(big.Rat)
	for _, text := range append(figures, upperBounds(checks)...) {
		if rtp, ok := new(big.Rat).SetString(text); ok && rtp.Cmp(best) > 0 {
			best = rtp
		}
	}
	return best
}

func upperBounds(checks []gate.Result) (bounds []string) {
	open := slices.ContainsFunc(checks, func(c gate.Result) bool { return c.Verdict == gate.Unproved })
	for _, c := range checks {
		if c.Name == "player-choices" && c.Verdict != gate.Pass { // the best play is unknown
			bounds = append(bounds, "1")
		}
		for _, f := range c.Figures {
			if f.Name == "rtp_high" && (open || c.Name == "strategies") {
				bounds = append(bounds, f.Value)
			}
		}
	}
	return bounds
}
