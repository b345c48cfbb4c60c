package gate

import (
	"math"
	"strconv"
)

// roundFloats rounds every float in the report to twelve significant digits. Sums and
// logarithms can differ in the last bit between CPUs, but reports must be identical.
func (r *Report) roundFloats() {
	for i := range r.Modes {
		m := &r.Modes[i]
		if x := m.Exact; x != nil {
			twelve(&x.RTP, &x.HitFrequency, &x.SD, &x.MaxWinX)
		}
		if x := m.Simulated; x != nil {
			twelve(&x.RTP, &x.RTPCI99[0], &x.RTPCI99[1], &x.RTPCI999[0], &x.RTPCI999[1], &x.HitFrequency, &x.SD, &x.MaxWinX, &x.FeatureFrequency)
			for k := range x.Convergence {
				twelve(&x.Convergence[k].RTP, &x.Convergence[k].Half99)
			}
		}
		if d := m.Distribution; d != nil {
			for k := range d.Points {
				twelve(&d.Points[k].Probability)
			}
		}
	}
}

// round keeps six decimal places, because the error of a fair gamble is only rounding noise.
func (s *Strategy) round() {
	for _, v := range []*float64{&s.RTP, &s.RTPCI999[0], &s.RTPCI999[1]} {
		*v = math.Round(max(0, *v)*1e6) / 1e6
	}
}

func twelve(list ...*float64) {
	for _, v := range list {
		if rounded, err := strconv.ParseFloat(strconv.FormatFloat(*v, 'g', 12, 64), 64); err == nil {
			*v = rounded
		}
	}
}
