package par

// Cycle is the exact win distribution of one spin. It maps each win, in line bets, to
// the number of reel stop combinations that pay it.
type Cycle struct {
	Combinations uint64
	Plain        map[int64]uint64 // combinations that do not trigger free spins
	Triggered    map[int64]uint64 // combinations that do; the win excludes the scatter pay
}

// alive is a payline whose left-to-right run of matching symbols is still unbroken.
type alive struct {
	line   int
	symbol int
}

type walker struct {
	d      *Design
	strips [][]int
	below  [Reels + 1]uint64 // below[r] is the number of combinations of reel r and all later reels
	out    Cycle
}

// Walk enumerates every combination of reel stops. In a game without free spins, the
// remaining reels cannot change the win once every payline is broken, so Walk counts
// their combinations without visiting them.
func (d *Design) Walk(strips [][]int) Cycle {
	w := &walker{d: d, strips: strips, out: Cycle{Plain: map[int64]uint64{}, Triggered: map[int64]uint64{}}}
	w.below[Reels] = 1
	for r := Reels - 1; r >= 0; r-- {
		w.below[r] = w.below[r+1] * uint64(len(strips[r]))
	}
	w.out.Combinations = w.below[0]
	w.reel(0, nil, 0, 0)
	return w.out
}

func (w *walker) reel(r int, lines []alive, units int64, scatters int) {
	if r == Reels {
		for _, l := range lines {
			units += w.d.Symbols[l.symbol].Pays[Reels]
		}
		w.count(units, scatters, 1)
		return
	}
	if r > 0 && len(lines) == 0 && w.d.Feature == nil {
		w.count(units, scatters, w.below[r])
		return
	}
	var buffer [16]alive
	strip := w.strips[r]
	for stop := range strip {
		next, won, seen := buffer[:0], units, scatters
		for row := range Rows {
			if w.d.isScatter(strip[(stop+row)%len(strip)]) {
				seen++
			}
		}
		if r == 0 {
			for n, line := range w.d.Lines {
				next = append(next, alive{n, strip[(stop+line[0])%len(strip)]})
			}
		}
		for _, l := range lines {
			if x := strip[(stop+w.d.Lines[l.line][r])%len(strip)]; x == l.symbol || w.d.isWild(x) {
				next = append(next, l)
			} else {
				won += w.d.Symbols[l.symbol].Pays[r]
			}
		}
		w.reel(r+1, next, won, seen)
	}
}

func (w *walker) count(units int64, scatters int, n uint64) {
	if f := w.d.Feature; f != nil && scatters >= f.Scatters {
		w.out.Triggered[units] += n
		return
	}
	w.out.Plain[units] += n
}

// triggers returns the number of combinations that start the feature.
func (c *Cycle) triggers() (n uint64) {
	for _, k := range c.Triggered {
		n += k
	}
	return n
}
