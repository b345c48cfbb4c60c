package alarms

import (
	"fmt"
	"math/big"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/canary"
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
	exact := map[string]*gate.Exact{}
	if checked, err := gate.ParseReport(report); err == nil {
		for _, m := range checked.Modes {
			exact[m.Mode] = m.Exact
		}
	}
	limits := map[string]canary.Limits{}
	for _, m := range r.Modes {
		limits[m.Name] = modeLimits(m, stated[m.Name], exact[m.Name], laws[m.Name] == nil || laws[m.Name].Choice)
	}
	s.limits.Store(r.Report, limits)
	return limits, nil
}

// modeLimits holds a mode to its declaration and not to what its check sampled, which may be
// incomplete. A sheet may overstate rtp_optimal, so 100 % and an enumeration also limit it.
func modeLimits(m registry.Mode, stated gate.PARMode, exact *gate.Exact, mayHaveChoices bool) canary.Limits {
	declared := number(m.RTP, 1)
	best := declared
	if mayHaveChoices {
		best = max(declared, number(stated.RTPOptimal, 1))
	}
	return canary.Limits{
		MinRTP: number(stated.RTPWorst, declared),
		MaxRTP: min(best+toleranceRTP, provedRTP(exact, mayHaveChoices), 1),
		MaxWin: float64(m.MaxWinX) * 100 / float64(m.CostX100),
	}
}

// provedRTP returns the RTP that no strategy exceeds, or 1 if the mode was not enumerated. It
// can be a loose bound above 1.
func provedRTP(exact *gate.Exact, mayHaveChoices bool) float64 {
	switch {
	case exact == nil || !exact.Countable:
		return 1
	case mayHaveChoices:
		return number(exact.RTPOptimal, 1)
	}
	return exact.RTP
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
