package cli

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type playerExclude struct {
	reachFlags
	Players string `arg:"" help:"File with one player id per line, or - for standard input."`
	Until   string `help:"End of the term: a date in UTC, an RFC 3339 time, or forever." required:"" placeholder:"TIME"`
	ID      string `help:"Id of each player's block (default ${default})." default:"exclusion-list" placeholder:"ID"`
	Person  string `help:"Name of the person who requests this. Required unless your token is personal." placeholder:"NAME"`
	Reason  string `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
}

// Help is shown by --help.
func (*playerExclude) Help() string {
	return `Nobody can lift these self-exclusions early. The players need no wallets. Loading a
list again is safe: it can extend a term, but never shortens one.

Exit codes: 0 all excluded, 1 rejected or incomplete (run it again), 2 usage.

Examples:
  edgereel player exclude list.txt --until 2035-01-01 --person ben --reason "register"`
}

// exclusionReport is the --json output of player exclude.
type exclusionReport struct {
	Schema        int   `json:"schema"`
	Players       int   `json:"players"`
	WithoutWallet int64 `json:"without_wallet"`
}

// Run excludes the listed players.
func (p *playerExclude) Run(ctx context.Context, std *streams) error {
	untilMS, err := parseTermMS(p.Until, true)
	if err != nil {
		return err
	}
	players, err := p.read(std)
	if err != nil {
		return err
	}
	file, c, err := p.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	const concurrentCalls = 16
	calls, running := errgroup.WithContext(ctx)
	calls.SetLimit(concurrentCalls)
	shown := startProgress(std.err, progressWords{"excluding", "excluded", "players"}, len(players), !p.JSON && isTerminal(std.err))
	var done, withoutWallet atomic.Int64
	for _, player := range players {
		calls.Go(func() error {
			if err := running.Err(); err != nil {
				return err
			}
			res, err := c.Operator(file.OperatorToken).BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{
				Player: player, Key: rand.Text(), Person: p.Person, Reason: p.Reason, BlockId: p.ID, UntilMs: untilMS, SelfExclusion: true,
			})
			if err != nil {
				return fmt.Errorf("%w (player %q)", err, player)
			}
			if len(res.GetWallets()) == 0 {
				withoutWallet.Add(1)
			}
			done.Add(1)
			shown.add(1)
			return nil
		})
	}
	err = calls.Wait()
	shown.end()
	if err != nil {
		return fmt.Errorf("%w; %d of %d players were excluded, so load the list again", err, done.Load(), len(players))
	}
	if p.JSON {
		return printJSON(std.out, &exclusionReport{1, len(players), withoutWallet.Load()})
	}
	_, err = fmt.Fprintf(std.out, "Players excluded: %d (%d without a wallet).\n", len(players), withoutWallet.Load())
	return err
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
