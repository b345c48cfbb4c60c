package cli

import (
	"context"
	"fmt"
	"strconv"
	"strings"
)

type playerExclude struct {
	reachFlags
	Players string `arg:"" help:"File with one player id per line, or - for standard input."`
	Until   string `help:"End of the term: a date in UTC, an RFC 3339 time, or forever." required:"" placeholder:"TIME"`
	ID      string `help:"Id of each player's block (default ${default})." default:"exclusion-list" placeholder:"ID"`
	Person  string `help:"Name of the person who requests this. Required unless your token is personal." placeholder:"NAME"`
	Reason  string `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
	DryRun  bool   `help:"Only compare the list with the players who have a wallet."`
	Yes     bool   `help:"Do not ask for confirmation on a terminal."`

	AllowUnknownPlayer bool `help:"Succeed although some ids have no wallet, as in a national register."`
	AllowSimilar       bool `help:"Succeed although some ids resemble those of other players, who stay free to play."`
}

func (*playerExclude) Help() string {
	return `Nobody can lift these self-exclusions early. Every id is excluded as written. The command
names the ids that a spreadsheet has probably changed, and those that it cannot check
because they have no wallet. It succeeds with the latter only with --allow-unknown-player;
repeat it daily with --dry-run to check them later. Loading a list again is safe: it can
extend a term, but never shortens one.

Exit codes: 0 all excluded, 10 excluded but some ids have no wallet or were probably changed,
11 excluded but not compared, 1 rejected or incomplete (run it again), 2 usage.

Examples:
  edgereel player import-exclusions list.txt --until 2035-01-01 --person ben --reason "register" --dry-run
  edgereel player import-exclusions list.txt --until 2035-01-01 --person ben --reason "register" --allow-unknown-player`
}

// Run excludes the listed players.
func (p *playerExclude) Run(ctx context.Context, std *streams) error {
	untilMS, err := parseTermMS(p.Until, true)
	if err != nil {
		return err
	}
	ids, err := p.read(std)
	if err != nil {
		return err
	}
	file, c, err := p.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	operator := c.Operator(file.OperatorToken)
	// A failed comparison must not keep the players from being excluded.
	matches, err := matchPlayers(ctx, operator, ids)
	if err != nil && (p.DryRun || ctx.Err() != nil) {
		return err
	}
	list := newExclusionList(ids, matches, err)
	if std.isInteractive() && !p.Yes && !p.DryRun {
		if err := confirmExclusion(ctx, std, list.report(true), untilMS); err != nil {
			return err
		}
	}
	if !p.DryRun {
		if err := p.exclude(ctx, std, operator, list.players, untilMS); err != nil {
			return err
		}
	}
	report := list.report(p.DryRun)
	if p.JSON {
		err = printJSON(std.out, report)
	} else {
		err = report.print(std.out)
	}
	if err != nil {
		return err
	}
	if err := list.verdict(p.AllowSimilar); err != nil {
		return err
	}
	if report.WithoutWallet > 0 && !p.AllowUnknownPlayer {
		fmt.Fprintf(std.err, "%d of the ids have no wallet in the cluster of %s, so their exclusions stop nobody yet.\n"+
			"Check the cluster and the ids. If the list includes people who have never played here, pass --allow-unknown-player.\n", report.WithoutWallet, file.Path)
		return errVerdict
	}
	return nil
}

// confirmExclusion asks for the number of players, which a wrong file is unlikely to share.
func confirmExclusion(ctx context.Context, std *streams, preview *exclusionReport, untilMS int64) error {
	if err := preview.print(std.err); err != nil {
		return err
	}
	term := "forever"
	if untilMS != 0 {
		term = "until at least " + timeOf(untilMS)
	}
	fmt.Fprintf(std.err, "They will be excluded %s, and nobody can undo that.\nType the number of players to continue: ", term)
	if std.readLine(ctx) == strconv.Itoa(preview.Players) {
		return nil
	}
	return fmt.Errorf("%w: type %d, or pass --yes to run without a prompt", errNotConfirmed, preview.Players)
}

func (p *playerExclude) read(std *streams) ([]string, error) {
	if p.Person = p.orSubject(p.Person); strings.TrimSpace(p.Person) == "" || strings.TrimSpace(p.Reason) == "" {
		return nil, usage("--person and --reason must not be empty")
	}
	players, err := readPlayerList(p.Players, std.in)
	if err != nil {
		return nil, usage("%w", err)
	}
	return players, nil
}
