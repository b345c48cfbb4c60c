package gate

import (
	"context"
	"crypto/sha256"
	"math"
	"math/big"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/table"
)

// maxTablePrizes is the largest number of distinct prizes for which TablePAR includes
// the win distribution.
const maxTablePrizes = 4096

// TablePAR computes the PAR sheet of a table game from its weights.
func TablePAR(g *table.Game) (*PAR, error) {
	m := g.Manifest()
	p := &PAR{
		Version: PARVersion, ID: m.ID, Release: m.Release, Name: m.Name, Family: m.Family, Variant: m.Variant,
		Method: "sums over the weights of the published table (" + g.Source() + ")", StakeMultipleMinor: m.StakeMultipleMinor,
	}
	for _, x := range m.Modes {
		sum, err := g.Exact(x.Name)
		if err != nil {
			return nil, err
		}
		top := sum.Prizes[len(sum.Prizes)-1]
		f := PARMode{
			ID: x.ID, Name: x.Name, CostX100: x.CostX100, RTP: x.RTP, RTPFraction: sum.RTP.String(),
			HitFrequency: x.HitFrequency, HitFraction: sum.HitFrequency.String(),
			SD: strconv.FormatFloat(math.Sqrt(float(sum.Variance)), 'f', 9, 64), MaxWinX: x.MaxWinX, TopWinX: stakes(top.PayoutX100),
			TopWinOneIn: new(big.Rat).SetFrac(new(big.Int).SetUint64(sum.TotalWeight), new(big.Int).SetUint64(top.Weight)).FloatString(3),
		}
		if len(sum.Prizes) <= maxTablePrizes {
			f.DistributionTotal = strconv.FormatUint(sum.TotalWeight, 10)
			for _, prize := range sum.Prizes {
				f.Distribution = append(f.Distribution, PARPrize{WinX: stakes(prize.PayoutX100), Weight: strconv.FormatUint(prize.Weight, 10)})
			}
		}
		p.Modes = append(p.Modes, f)
	}
	return p, nil
}

// stakes formats payoutX100/100 as a decimal, such as "2.50" for 250.
func stakes(payoutX100 uint64) string {
	return new(big.Rat).SetFrac(new(big.Int).SetUint64(payoutX100), big.NewInt(100)).FloatString(2)
}

// identify returns the digest and size of the game's file.
func (cfg *Config) identify() (digest [32]byte, sizeBytes int) {
	if cfg.Table != nil {
		return cfg.Table.Digest(), int(cfg.Table.Size())
	}
	return sha256.Sum256(cfg.Wasm), len(cfg.Wasm)
}

func (cfg *Config) tableGame() (*table.Game, error) {
	if cfg.Table != nil {
		return cfg.Table.Game()
	}
	return table.OpenBytes(cfg.Wasm)
}

// openTable loads a table game. A table has no code, and therefore no profile or fuel.
func (c *checker) openTable(ctx context.Context) error {
	g, err := c.cfg.tableGame()
	if err != nil {
		c.add(StageDecode, "admission-table", "", Fail, nil, "the table cannot be loaded: %v", err)
		return nil
	}
	c.game, c.r.Manifest, c.r.Meter = g, g.Manifest(), 0
	// Reading every book can take longer than a check's turn on a node, so do it only once.
	state, resumed := c.saved()
	if known := resumed && state.BooksValid; !known && !c.cfg.skipsBooks {
		err = g.CheckShown(ctx, func(done, total uint64) { c.progress(StageDecode, done, total) })
	}
	if c.booksValid = err == nil; err != nil {
		if ctx.Err() != nil {
			g.Close()
			return context.Cause(ctx)
		}
		c.add(StageDecode, "shown", "", Fail, nil, "the win shown to players is missing or differs from the win paid: %v", err)
	}
	rows := 0
	for _, mode := range g.Manifest().Modes {
		rows += g.Rows(mode.Name)
	}
	c.add(StageDecode, "admission", "", Pass, nil, "the table is valid: %d bytes, %d rows in total, imported from %s", c.r.ModuleBytes, rows, g.Source())
	return nil
}
