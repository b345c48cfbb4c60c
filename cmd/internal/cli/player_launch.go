package cli

import (
	"cmp"
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

type playerLaunch struct {
	reachFlags
	Player     string `arg:"" optional:"" help:"Player id, as passed to OpenWallet. A demo needs none."`
	Game       string `help:"The game to launch. Required, except with --round." placeholder:"ID"`
	Currency   string `help:"Currency of the player's wallet, or of the play money. Required, except with --round." placeholder:"CODE"`
	Language   string `help:"Language tag for the front end, such as pt-BR (default: en)." placeholder:"TAG"`
	LobbyURL   string `help:"The http or https URL that takes the player back to the lobby." placeholder:"URL"`
	CashierURL string `help:"The http or https URL at which the player can deposit." placeholder:"URL"`
	Demo       bool   `help:"Use play money."`
	Round      string `help:"Show this round instead of starting a game." placeholder:"ID"`

	CasinoToken string `help:"The player's token for the casino's wallet. A seamless operator must pass it, except for a demo." placeholder:"TOKEN"`
	HomeRegion  string `help:"Home region of a seamless wallet that the launch opens (default: any)." placeholder:"REGION"`
}

// launchReport is the --json output of player launch.
type launchReport struct {
	Schema      int    `json:"schema"`
	URL         string `json:"url"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
}

func (*playerLaunch) Help() string {
	return `Prints a URL to open in a browser or an iframe. It works once, within 60 seconds, and
only for this game.

With --round, the URL shows that round for 15 minutes, to anyone who has it. It can read
nothing else, and cannot play. The role read-players is enough to get it.

Exit codes: 0 launched, 1 rejected or failed, 2 usage.

Examples:
  edgereel player launch anna --game harbor-lines --currency EUR --lobby-url https://casino.example
  edgereel player launch anna --game harbor-lines --currency EUR --casino-token "$CASINO_TOKEN"
  edgereel player launch --demo --game harbor-lines --currency EUR --json
  edgereel player launch --round 00f3a1…-17`
}

// Run prints a launch URL or a round's link.
func (p *playerLaunch) Run(ctx context.Context, std *streams) error {
	if err := p.check(); err != nil {
		return err
	}
	file, c, err := p.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	res, err := p.request(ctx, c.Operator(file.OperatorToken))
	if err != nil {
		return err
	}
	if p.JSON {
		return printJSON(std.out, launchReport{Schema: 1, URL: res.GetUrl(), ExpiresAtMS: res.GetExpiresAtMs()})
	}
	_, err = fmt.Fprintln(std.out, res.GetUrl())
	return err
}

func (p *playerLaunch) check() error {
	startsGame := p.Demo || cmp.Or(p.Player, p.Game, p.Currency, p.LobbyURL, p.CashierURL, p.CasinoToken, p.HomeRegion) != ""
	switch {
	case p.Round != "" && startsGame:
		return usage("--round shows a round that was played, so it takes no player and no flag of a launch except --language")
	case p.Round != "":
	case p.Game == "" || p.Currency == "":
		return usage("pass --game and --currency, or --round")
	case p.Player == "" && !p.Demo:
		return usage("name a player, or pass --demo")
	}
	return nil
}

type expiringURL interface {
	GetUrl() string
	GetExpiresAtMs() int64
}

func (p *playerLaunch) request(ctx context.Context, operator *client.Operator) (expiringURL, error) {
	if p.Round != "" {
		return operator.LinkRound(ctx, &edgereelv1.LinkRoundRequest{Round: p.Round, Language: p.Language})
	}
	req := &edgereelv1.LaunchRequest{
		Player: p.Player, Currency: p.Currency, Game: p.Game, Language: p.Language, LobbyUrl: p.LobbyURL, CashierUrl: p.CashierURL, Mode: "real",
		CasinoToken: p.CasinoToken, HomeRegion: p.HomeRegion,
	}
	if p.Demo {
		req.Mode = "demo"
	}
	return operator.Launch(ctx, req)
}
