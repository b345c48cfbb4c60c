package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/client"
)

// campaignFlags name a grant and its recipients.
type campaignFlags struct {
	reachFlags
	Wallet   string `arg:"" optional:"" help:"Id of the wallet, or of its player."`
	Players  string `help:"Instead of a wallet: a file with one player id per line, or - for standard input." placeholder:"FILE"`
	Currency string `help:"Currency of the wallets (default: the wallet's, or EUR with --players)." placeholder:"CODE"`
	ID       string `help:"Your id for the grant. It is the idempotency key within each wallet." required:"" placeholder:"ID"`
	Reason   string `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
}

// campaignReport is the --json output of wallet free-rounds grant and cancel.
type campaignReport struct {
	Schema     int               `json:"schema"`
	GrantID    string            `json:"grant_id"`
	Failed     int               `json:"failed"`
	NotSent    int               `json:"not_sent"`   // the players left out because the command stopped early
	Recipients []recipientReport `json:"recipients"` // in the order of the file, without those not sent
}

type recipientReport struct {
	Player string `json:"player"`
	Wallet string `json:"wallet"`
	Rounds uint32 `json:"rounds"` // the rounds granted or cancelled
	Repeat bool   `json:"repeat"` // true if an earlier run, or this run's own earlier attempt, had already done it
	Error  string `json:"error"`  // empty on success; otherwise it starts with the effect

	retried bool
}

// campaignCall grants or cancels for one recipient.
type campaignCall func(*client.Operator, recipientReport) (recipientReport, error)

// run makes the call for each recipient. grant is nil for a cancellation.
func (f *campaignFlags) run(ctx context.Context, std *streams, words progressWords, grant *freeRoundsGrant, call campaignCall) (err error) {
	if (f.Wallet == "") == (f.Players == "") {
		return usage("pass either a wallet or --players")
	}
	if strings.TrimSpace(f.ID) == "" || strings.TrimSpace(f.Reason) == "" {
		return usage("--id and --reason must not be empty")
	}
	var players []string
	if f.Players != "" {
		if players, err = readPlayerList(f.Players, std.in); err != nil {
			return usage("--players: %w", err)
		}
	}
	file, c, err := f.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	send := func(to recipientReport) (recipientReport, error) {
		return call(c.Operator(file.OperatorToken), to) // each recipient's retries are counted apart
	}
	report := &campaignReport{Schema: 1, GrantID: f.ID}
	if f.Wallet != "" {
		name := nameWallet(file, c, f.Wallet, f.Currency)
		callForWallet := name.call
		if grant != nil {
			callForWallet = name.callWithCurrency
		}
		err := callForWallet(ctx, func(named namedWallet) error {
			f.Currency = named.currency
			done, err := send(recipientReport{Wallet: named.id})
			report.Recipients = []recipientReport{done}
			return err
		})
		if err != nil {
			return err
		}
	} else {
		f.Currency = cmp.Or(f.Currency, fallbackCurrency)
		shown := startProgress(std.err, words, len(players), !f.JSON && isTerminal(std.err))
		report.sendAll(ctx, players, func(player string) (recipientReport, error) {
			defer shown.add(1)
			return send(recipientReport{Player: player})
		})
		shown.end()
	}
	if f.JSON {
		err = printJSON(std.out, report)
	} else {
		if grant != nil {
			grant.printTerms(std.out, amountsIn(ctx, c.Operator(file.OperatorToken), f.Currency))
		}
		err = report.print(std.out, words.did)
		report.printResent(std.err)
	}
	if err == nil && report.Failed+report.NotSent > 0 {
		return errVerdict
	}
	return err
}

// sendAll stops after an error that is not specific to one player, such as an unknown game or
// an outage, because the rest of the list would fail too.
func (r *campaignReport) sendAll(ctx context.Context, players []string, send func(player string) (recipientReport, error)) {
	var calls errgroup.Group
	calls.SetLimit(bulkCalls)
	var failed atomic.Int64
	var stop atomic.Bool
	results, sent := make([]recipientReport, len(players)), 0
	for i, player := range players {
		if stop.Load() || ctx.Err() != nil {
			break
		}
		sent++
		calls.Go(func() (err error) {
			if results[i], err = send(player); err != nil {
				results[i] = recipientReport{Player: player, Error: err.Error()}
				failed.Add(1)
				stop.CompareAndSwap(false, !concernsOnePlayer(err))
			}
			return nil
		})
	}
	_ = calls.Wait() // the errors are in results
	r.Recipients, r.Failed, r.NotSent = results[:sent], int(failed.Load()), len(players)-sent
}

func concernsOnePlayer(err error) bool {
	switch client.CodeOf(err) {
	case "unknown_player", "unknown_wallet", "player_blocked", "too_many_grants", "unknown_grant", "key_reused", "key_expired", "written_off":
		return true
	}
	return false
}

// print totals the rounds of this run and earlier ones, because a resent request cannot tell which
// of them took effect.
func (r *campaignReport) print(out io.Writer, did string) error {
	var rounds, wallets, repeats uint64
	for _, to := range r.Recipients {
		rounds += uint64(to.Rounds)
		switch {
		case to.Error != "":
			fmt.Fprintf(out, "%s: %s\n", printable(to.Player), to.Error)
		case to.Repeat && !to.retried:
			repeats++
		default:
			wallets++
		}
	}
	if repeats > 0 {
		did += " in all"
	}
	_, err := fmt.Fprintf(out, "%s: %d rounds %s (wallets: %d now, %d earlier, %d failed, %d not sent)\n",
		printable(r.GrantID), rounds, did, wallets, repeats, r.Failed, r.NotSent)
	if err == nil && r.Failed+r.NotSent > 0 {
		_, err = fmt.Fprintln(out, "Fix the cause and run the command again with the same --id.")
	}
	return err
}

// printResent warns of the wallets that count as done now, although the command cannot know that.
func (r *campaignReport) printResent(out io.Writer) {
	resent := 0
	for _, to := range r.Recipients {
		if to.Repeat && to.retried {
			resent++
		}
	}
	if resent > 0 {
		fmt.Fprintf(out, "note: %d of the requests had to be resent, so an earlier run may have done those; none was done twice\n", resent)
	}
}
