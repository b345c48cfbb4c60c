package cli

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/brands/brandfile"
)

// catalogueGroup is `edgereel operator catalogue`.
type catalogueGroup struct {
	Show   catalogueShow   `cmd:"" help:"Print the catalogue as a file to edit."`
	Set    catalogueSet    `cmd:"" help:"Replace the catalogue with a file."`
	Remove catalogueRemove `cmd:"" help:"Offer every game, mode and stake again."`
}

type catalogueShow struct {
	reachFlags
	Operator string `arg:"" optional:"" help:"Operator id (default: that of your token)."`
}

func (*catalogueShow) Help() string {
	return `Prints YAML or JSON that edgereel operator catalogue set accepts. If the operator has
no catalogue, it prints one with all the released games.

Exit codes: 0 shown, 1 rejected, 2 usage.

Examples:
  edgereel operator catalogue show demo > catalogue.yaml
  edgereel operator catalogue show --json`
}

// Run prints the catalogue.
func (s *catalogueShow) Run(ctx context.Context, std *streams) error {
	file, c, err := s.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	brand, err := c.Operator(file.OperatorToken).Brand(ctx, s.Operator)
	if err != nil {
		return err
	}
	catalogue := brandfile.CatalogueOf(brand.GetCatalogue(), brand.GetJackpots()...)
	if s.JSON {
		return printJSON(std.out, catalogue)
	}
	fmt.Fprintf(std.out, "# Operator %s at revision %d.\n", brand.GetOperator(), brand.GetRevision())
	if !brand.GetHasCatalogue() {
		fmt.Fprintln(std.out, "# It has no catalogue, so these are all the released games.")
	}
	return brandfile.WriteYAML(std.out, catalogue)
}

type catalogueSet struct {
	reachFlags
	removalFlag
	Operator   string  `arg:"" help:"Operator id."`
	File       string  `arg:"" help:"Catalogue in YAML or JSON, or - for standard input." type:"path"`
	IfRevision *uint64 `help:"Refuse the change unless the operator is still at this revision." placeholder:"N"`
	Reason     string  `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
}

func (*catalogueSet) Help() string {
	return `The catalogue applies to new rounds. An open round can always finish. It may have 1,000
games and 100 bet levels per currency. Amounts are in minor units:

  bets:
    - currency: EUR
      levels_minor: [20, 100, 200]
      default_minor: 100
      max_round_cost_minor: 5000
  games:
    - game: lantern-ways-94
    - game: comet-spins
      modes: [base]

Add "version: 1.2.0" to a game to keep it on that release when another goes live.
Add "paused: true" to stop its new rounds and keep its settings, and "paused: false" to resume.

The key "jackpots" replaces all pools; see docs/casino/promotions.md. A file without it keeps
them, and a file with only that key keeps the games and bets.

A file is refused if it omits a limit, a pause, a pin, a funded jackpot tier, or a game that
has its own version, modes or bets. To remove a limit, set it to 0 or []. To remove a pin, a
tier or such a game, name it in --allow-removal.

` + brandExitCodes + `

Examples:
  edgereel operator catalogue set demo catalogue.yaml --reason "spring games"
  edgereel operator catalogue set demo jackpots.yaml --allow-removal gold/grand --reason "end of season"`
}

// Run replaces the catalogue.
func (s *catalogueSet) Run(ctx context.Context, std *streams) (err error) {
	var req *edgereelv1.SetBrandRequest
	if s.File == "-" {
		req, err = brandfile.ReadCatalogue(std.in)
	} else {
		req, err = readBrandFile(s.File, brandfile.ReadCatalogue)
	}
	if err != nil {
		return err
	}
	req.Operator, req.IfRevision, req.Reason = s.Operator, s.IfRevision, s.Reason
	req.AllowRemoval = append(req.AllowRemoval, s.AllowRemoval...)
	if len(req.GetJackpots().GetPools()) > 0 {
		req.Jackpots.RemoveDisplayNames = true // the file has every name that should remain
	}
	return s.setBrand(ctx, std, req, "updated the catalogue of")
}

type catalogueRemove struct {
	reachFlags
	Operator string `arg:"" help:"Operator id."`
	Reason   string `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
}

func (*catalogueRemove) Help() string {
	return `The operator's jurisdiction profile, its jackpots and the cluster's stake limits still apply.

` + brandExitCodes + `

Examples:
  edgereel operator catalogue remove demo --reason "test every game"`
}

// Run removes the catalogue.
func (r *catalogueRemove) Run(ctx context.Context, std *streams) error {
	return r.setBrand(ctx, std, &edgereelv1.SetBrandRequest{Operator: r.Operator, Reason: r.Reason, RemoveCatalogue: true}, "removed the catalogue of")
}
