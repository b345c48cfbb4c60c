package par

// Part identifies the wins of a run of one symbol, or of a number of scatters.
type Part struct {
	Symbol string
	Count  int
}

// Share is what a Part pays in an average round, in stakes, and how often it wins in that round.
type Share struct{ WinX, Hits float64 }

// Parts calculates each part of a variant's return from the frequencies on its strips, without visiting any screen.
func (d *Ways) Parts(variant int, mode string) map[Part]Share {
	parts, scatters := map[Part]Share{}, [Reels + 1]float64{1}
	ways, shown := make([][Reels + 1]float64, len(d.Symbols)), make([][Reels + 1]float64, len(d.Symbols))
	for r, strip := range d.Variants[variant].Strips {
		each, scatter := 1/float64(len(strip)), 0.0
		for _, w := range d.windows(strip, mode == ante && r == d.Expand) {
			scatter += each * float64(w.scatter)
			for x, n := range w.count {
				ways[x][r] += each * float64(n)
				shown[x][r] += each * float64(min(n, 1))
			}
		}
		for n := r; n >= 0; n-- {
			scatters[n], scatters[n+1] = scatters[n]*(1-scatter), scatters[n+1]+scatters[n]*scatter
		}
	}
	for x, symbol := range d.Symbols {
		runWays, runs := 1.0, 1.0
		for n := 1; n <= Reels; n++ {
			runWays, runs = runWays*ways[x][n-1], runs*shown[x][n-1]
			if ends := 1 - shown[x][n]; symbol.Pays[n] > 0 && runs*ends > 0 {
				parts[Part{symbol.Name, n}] = Share{runWays * ends * float64(symbol.Pays[n]) / float64(d.UnitsPerStake), runs * ends}
			}
		}
	}
	for n, payX := range d.ScatterPaysX {
		if payX > 0 && scatters[n] > 0 {
			parts[Part{"scatter", n}] = Share{scatters[n] * float64(payX), scatters[n]}
		}
	}
	return parts
}
