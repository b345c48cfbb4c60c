package brandfile

import (
	"errors"
	"fmt"
	"io"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

const schema = 1

// Catalogue lists what an operator offers.
type Catalogue struct {
	Schema int    `json:"schema" yaml:"schema"`
	Bets   []Bets `json:"bets" yaml:"bets,omitempty"` // the bets of all games, by currency
	Games  []Game `json:"games" yaml:"games"`

	Jackpots []Pool `json:"jackpots,omitempty" yaml:"jackpots,omitempty"`
}

// Game is one game of a catalogue.
type Game struct {
	Game    string   `json:"game" yaml:"game"`
	Paused  bool     `json:"paused,omitempty" yaml:"paused,omitempty"`   // true if the game starts no rounds
	Version string   `json:"version,omitempty" yaml:"version,omitempty"` // the pinned release, if any
	Modes   []string `json:"modes" yaml:"modes,omitempty,flow"`          // empty if every mode is offered
	Bets    []Bets   `json:"bets" yaml:"bets,omitempty"`                 // they replace the catalogue's bets in the same currency
}

// Bets holds the stakes of one currency.
type Bets struct {
	Currency          string    `json:"currency" yaml:"currency"`
	LevelsMinor       []Integer `json:"levels_minor" yaml:"levels_minor,omitempty,flow"`            // empty if any stake is allowed
	DefaultMinor      Integer   `json:"default_minor" yaml:"default_minor,omitempty"`               // 0 for the lowest level
	MaxRoundCostMinor Integer   `json:"max_round_cost_minor" yaml:"max_round_cost_minor,omitempty"` // 0 for no limit
}

// ReadCatalogue parses a catalogue file into the request that sets it. A file without jackpots
// keeps the current ones, and a file with nothing else keeps the games and bets.
func ReadCatalogue(r io.Reader) (*edgereelv1.SetBrandRequest, error) {
	c := Catalogue{Schema: schema}
	turnedOff, err := decode(r, &c)
	switch {
	case err != nil:
		return nil, err
	case c.Schema != schema:
		return nil, fmt.Errorf("the file has schema %d, and this program reads %d", c.Schema, schema)
	case c.Games == nil && (c.Jackpots == nil || c.Bets != nil):
		return nil, errors.New(`the file lists no games: write "games: []" if you want to offer none, or only the key "jackpots" to keep your games`)
	case len(c.Games) > wallet.MaxOfferedGames: // a node could refuse the request for its size before it counts them
		return nil, fmt.Errorf("the catalogue has %d games; the limit is %d", len(c.Games), wallet.MaxOfferedGames)
	}
	req := &edgereelv1.SetBrandRequest{AllowRemoval: turnedOff}
	if c.Games != nil {
		req.Catalogue = c.message()
	}
	if c.Jackpots != nil {
		req.Jackpots = &edgereelv1.JackpotPools{Pools: convert(c.Jackpots, Pool.message)}
	}
	return req, nil
}

func (c *Catalogue) message() *edgereelv1.Catalogue {
	return &edgereelv1.Catalogue{
		Bets: convert(c.Bets, Bets.message),
		Games: convert(c.Games, func(g Game) *edgereelv1.CatalogueGame {
			return &edgereelv1.CatalogueGame{
				Game: g.Game, Paused: g.Paused, Version: g.Version, Modes: g.Modes, Bets: convert(g.Bets, Bets.message),
			}
		}),
	}
}

func (b Bets) message() *edgereelv1.Bets {
	return &edgereelv1.Bets{
		Currency: b.Currency, LevelsMinor: convert(b.LevelsMinor, func(level Integer) int64 { return int64(level) }),
		DefaultMinor: int64(b.DefaultMinor), MaxRoundCostMinor: int64(b.MaxRoundCostMinor),
	}
}

// CatalogueOf converts API messages to their file form.
func CatalogueOf(m *edgereelv1.Catalogue, pools ...*edgereelv1.JackpotPool) *Catalogue {
	return &Catalogue{
		Schema: schema, Bets: convert(m.GetBets(), betsOf), Jackpots: convert(pools, poolOf),
		Games: convert(m.GetGames(), func(g *edgereelv1.CatalogueGame) Game {
			return Game{
				Game: g.GetGame(), Paused: g.GetPaused(), Version: g.GetVersion(),
				Modes: append([]string{}, g.GetModes()...), Bets: convert(g.GetBets(), betsOf),
			}
		}),
	}
}

func betsOf(m *edgereelv1.Bets) Bets {
	return Bets{
		Currency: m.GetCurrency(), LevelsMinor: convert(m.GetLevelsMinor(), func(level int64) Integer { return Integer(level) }),
		DefaultMinor: Integer(m.GetDefaultMinor()), MaxRoundCostMinor: Integer(m.GetMaxRoundCostMinor()),
	}
}
