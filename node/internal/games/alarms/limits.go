package alarms

import (
	"fmt"
	"math/big"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/canary"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

// toleranceRTP is the error that the release check allows in a sampled rtp_optimal.
const toleranceRTP = 0.02

// Limits returns what each mode of a version may return.
func (s *Service) Limits(c canary.Canary) (map[string]canary.Limits, error) {
	r := s.Registry.State().Release(c.Game, c.Version)
	if r == nil {
		return nil, fmt.Errorf("the registry does not list %s", c)
	}
	return s.limitsOf(r)
}

func (s *Service) limitsOf(r *registry.Release) (map[string]canary.Limits, error) {
	cached, _ := s.limits.Load(r.Report)
	if limits, ok := cached.(map[string]canary.Limits); ok {
		return limits, nil
	}
	report, err := s.Blobs.Read(blobs.Digest(r.Report))
	if err != nil {
		return nil, fmt.Errorf("read the report: %w", err)
	}
	sheet, err := s.Blobs.Read(blobs.Digest(r.ParSheet))
	if err != nil {
		return nil, fmt.Errorf("read the PAR sheet: %w", err)
	}
	// A document that this build cannot parse leaves the widest limits, so the mode is still tested.
	laws, _ := canary.Laws(report)
	stated := map[string]gate.PARMode{}
	if par, err := gate.ParsePAR(sheet); err == nil {
		for _, m := range par.Modes {
			stated[m.Name] = m
		}
	}
	limits := map[string]canary.Limits{}
	for _, m := range r.Modes {
		limits[m.Name] = modeLimits(m, stated[m.Name], laws[m.Name] == nil || laws[m.Name].Choice)
	}
	s.limits.Store(r.Report, limits)
	return limits, nil
}

// modeLimits holds a mode to its declaration and not to what its check measured, which may be
// incomplete. Without rtp_optimal, skilled play may return up to 100 %.
func modeLimits(m registry.Mode, stated gate.PARMode, mayHaveChoices bool) canary.Limits {
	declared := number(m.RTP, 1)
	best := declared
	if mayHaveChoices {
		best = max(declared, number(stated.RTPOptimal, 1))
	}
	return canary.Limits{
		MinRTP: number(stated.RTPWorst, declared),
		MaxRTP: min(best+toleranceRTP, max(best, 1)),
		MaxWin: float64(m.MaxWinX) * 100 / float64(m.CostX100),
	}
}

// number parses a decimal or fraction that has been validated, or returns absent.
func number(text string, absent float64) float64 {
	r, ok := new(big.Rat).SetString(text)
	if !ok {
		return absent
	}
	f, _ := r.Float64()
	return f
}
