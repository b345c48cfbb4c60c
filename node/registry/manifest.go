package registry

import "github.com/edgereel/edgereel/gamelogic"

// Declared returns a Release with the fields that come from the manifest.
func Declared(m *gamelogic.Manifest) Release {
	r := Release{Game: m.ID, Version: m.Release, Family: m.Family, Variant: m.Variant, StakeMultipleMinor: m.StakeMultipleMinor}
	for _, x := range m.Modes {
		r.Modes = append(r.Modes, Mode{ID: x.ID, Name: x.Name, CostX100: x.CostX100, RTP: x.RTP, HitFrequency: x.HitFrequency, MaxWinX: x.MaxWinX})
	}
	return r
}
