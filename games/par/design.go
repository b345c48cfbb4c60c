// Package par computes the maths of the reference games from their design.json files.
// It derives exact figures by enumerating the full cycle of the reels, and provides
// screen evaluators that share no code with the modules. It does not run modules or
// depend on the host, so it is an independent check of both.
package par

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// Size of the screen of every reference game.
const (
	Reels = 5
	Rows  = 3
)

// Design defines a payline game, and determines all of its figures. Pays are in line
// bets, that is, the stake divided by the number of lines.
type Design struct {
	Version int      `json:"design"` // format of this document, 1
	ID      string   `json:"id"`
	Release string   `json:"version"`
	Name    string   `json:"name"`
	Lines   [][]int  `json:"lines"` // row on each reel
	Symbols []Symbol `json:"symbols"`
	Base    [][]int  `json:"base"` // strips, one per reel, of symbol indexes
	Feature *Feature `json:"feature,omitempty"`
	Modes   []Mode   `json:"modes"`
}

// Symbol is a reel symbol. Pays is indexed by the length of a left-to-right run, from
// 0 to 5.
type Symbol struct {
	Name string  `json:"name"`
	Pays []int64 `json:"pays"`
}

// Feature is a set of free spins on their own strips, started by scatters.
type Feature struct {
	Wild        int     `json:"wild"` // substitutes for any symbol except the scatter
	Scatter     int     `json:"scatter"`
	Scatters    int     `json:"scatters"`      // number needed to trigger or retrigger
	ScatterPayX int64   `json:"scatter_pay_x"` // paid at the start, in stakes
	Spins       int     `json:"spins"`
	Retrigger   int     `json:"retrigger"` // spins added by a retrigger
	MaxSpins    int     `json:"max_spins"` // maximum spins awarded in one round
	Multiplier  int64   `json:"multiplier"`
	MaxWinX     int64   `json:"max_win_x"` // win cap that ends the round, in stakes
	Free        [][]int `json:"free"`
}

// Mode is a bet mode. The mode named "buy" starts on a screen that triggers the
// feature.
type Mode struct {
	ID       uint32 `json:"id"`
	Name     string `json:"name"`
	CostX100 int64  `json:"cost_x100"`
}

var errDesign = errors.New("par: bad design")

// ParseDesign parses and validates the design of a payline game. It rejects unknown
// fields.
func ParseDesign(b []byte) (*Design, error) {
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	d := &Design{}
	if err := dec.Decode(d); err != nil {
		return nil, fmt.Errorf("%w: %w", errDesign, err)
	}
	if d.Version != 1 || len(d.Lines) == 0 || len(d.Symbols) == 0 || len(d.Modes) == 0 {
		return nil, fmt.Errorf("%w: version, lines, symbols and modes are needed", errDesign)
	}
	for _, l := range d.Lines {
		if len(l) != Reels {
			return nil, fmt.Errorf("%w: line %v", errDesign, l)
		}
		for _, row := range l {
			if row < 0 || row >= Rows {
				return nil, fmt.Errorf("%w: line %v", errDesign, l)
			}
		}
	}
	for _, s := range d.Symbols {
		if len(s.Pays) != Reels+1 || s.Name == "" || len(s.Name) > 15 {
			return nil, fmt.Errorf("%w: symbol %q", errDesign, s.Name)
		}
	}
	if err := d.checkStrips(d.Base); err != nil {
		return nil, err
	}
	if d.Feature == nil {
		return d, nil
	}
	return d, d.checkStrips(d.Feature.Free)
}

// checkStrips validates the reel strips. It also enforces two rules that the exact
// computation relies on: the first reel has no wild, and no reel can show two scatters
// at once.
func (d *Design) checkStrips(strips [][]int) error {
	if len(strips) != Reels {
		return fmt.Errorf("%w: %d strips", errDesign, len(strips))
	}
	for reel, s := range strips {
		if len(s) < Rows || len(s) > 30 {
			return fmt.Errorf("%w: reel %d has %d stops", errDesign, reel+1, len(s))
		}
		for i, x := range s {
			if x < 0 || x >= len(d.Symbols) {
				return fmt.Errorf("%w: reel %d has symbol %d", errDesign, reel+1, x)
			}
			if d.isWild(x) && reel == 0 {
				return fmt.Errorf("%w: a wild on the first reel", errDesign)
			}
			for k := 1; k < Rows && d.isScatter(x); k++ {
				if d.isScatter(s[(i+k)%len(s)]) {
					return fmt.Errorf("%w: two scatters in a window of reel %d", errDesign, reel+1)
				}
			}
		}
	}
	return nil
}

func (d *Design) isWild(symbol int) bool { return d.Feature != nil && symbol == d.Feature.Wild }

func (d *Design) isScatter(symbol int) bool { return d.Feature != nil && symbol == d.Feature.Scatter }

// Units converts a multiple of the stake to line bets.
func (d *Design) Units(stakes int64) int64 { return stakes * int64(len(d.Lines)) }

// capUnits returns the win cap of a round in line bets, or 0 if there is none.
func (d *Design) capUnits() int64 {
	if d.Feature == nil {
		return 0
	}
	return d.Units(d.Feature.MaxWinX)
}
