package cli

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// exclusionReport is the --json output of player import-exclusions.
type exclusionReport struct {
	Schema           int          `json:"schema"`
	Players          int          `json:"players"` // the number of ids that were or would be excluded
	WithoutWallet    int          `json:"without_wallet"`
	WithoutWalletIDs []string     `json:"without_wallet_ids"` // the ids that could not be checked against a wallet, in the order of the file
	Doubtful         []doubtfulID `json:"doubtful"`           // the ids that a spreadsheet may have changed
	NotCompared      string       `json:"not_compared"`       // empty, or why similar ids could not be looked for
	DryRun           bool         `json:"dry_run"`
}

type doubtfulID struct {
	ID        string   `json:"id"`
	HasWallet bool     `json:"has_wallet"`
	Similar   []string `json:"similar"` // similar ids that have a wallet and are not on the list
}

func (d doubtfulID) probablyChanged() bool { return !d.HasWallet }

// exclusionList is a list that has been compared with the player directory.
type exclusionList struct {
	players     []listedPlayer
	doubts      []doubtfulID
	notCompared error
}

type listedPlayer struct {
	id       string
	noWallet bool
}

// matchPlayers returns one element for each id. After an error, some of them are nil.
func matchPlayers(ctx context.Context, operator *client.Operator, ids []string) ([]*edgereelv1.PlayerMatch, error) {
	const idsPerCall = 400 // so many of the longest ids fit into a request
	const concurrentCalls = 4
	matches, listID := make([]*edgereelv1.PlayerMatch, len(ids)), rand.Text()
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(concurrentCalls)
	for first := 0; first < len(ids); first += idsPerCall {
		part := ids[first:min(first+idsPerCall, len(ids))]
		calls.Go(func() error {
			res, err := operator.MatchPlayers(ctx, &edgereelv1.MatchPlayersRequest{Players: part, ListId: listID})
			if err == nil && len(res.GetMatches()) != len(part) {
				return fmt.Errorf("the node compared %d of %d ids", len(res.GetMatches()), len(part))
			}
			copy(matches[first:], res.GetMatches())
			return err
		})
	}
	return matches, calls.Wait()
}

// newExclusionList keeps an id that resembles another player's, because it may be right. It never
// adds that other player, because an exclusion cannot be undone.
func newExclusionList(ids []string, matches []*edgereelv1.PlayerMatch, notCompared error) *exclusionList {
	list, listed := &exclusionList{notCompared: notCompared}, make(map[string]bool, len(ids))
	for _, id := range ids {
		listed[id] = true
	}
	for i, id := range ids {
		hasWallet := matches[i].GetHasWallet()
		similar := slices.DeleteFunc(slices.Clone(matches[i].GetSimilar()), func(other string) bool { return listed[other] })
		if len(similar) > 0 {
			list.doubts = append(list.doubts, doubtfulID{id, hasWallet, similar})
		}
		list.players = append(list.players, listedPlayer{id, matches[i] != nil && !hasWallet})
	}
	return list
}

// verdict returns nil unless someone on the list may still be able to play.
func (l *exclusionList) verdict(allowSimilar bool) error {
	if !allowSimilar && slices.ContainsFunc(l.doubts, doubtfulID.probablyChanged) {
		return errVerdict
	}
	if l.notCompared == nil {
		return nil
	}
	if slices.ContainsFunc(l.players, func(p listedPlayer) bool { return p.noWallet }) {
		return errUnproved
	}
	return nil
}

func (l *exclusionList) report(dryRun bool) *exclusionReport {
	r := &exclusionReport{Schema: 1, Players: len(l.players), WithoutWalletIDs: []string{}, Doubtful: notNil(l.doubts), DryRun: dryRun}
	for _, p := range l.players {
		if p.noWallet {
			r.WithoutWallet++
			r.WithoutWalletIDs = append(r.WithoutWalletIDs, p.id)
		}
	}
	if l.notCompared != nil {
		r.NotCompared = l.notCompared.Error()
	}
	return r
}

// print puts the doubts after the ids without a wallet, which can fill many screens.
func (r *exclusionReport) print(to io.Writer) error {
	out := bufio.NewWriter(to)
	for _, id := range r.WithoutWalletIDs {
		fmt.Fprintf(out, "No wallet: %s\n", printable(id))
	}
	if r.WithoutWallet > 0 {
		fmt.Fprintln(out, "These ids could not be checked against a wallet. If one is misspelled, its player can open a wallet and play, so repeat this command daily with --dry-run.")
	}
	for _, d := range r.Doubtful {
		for _, other := range d.Similar {
			// The escapes tell apart two ids that look the same.
			if d.probablyChanged() {
				fmt.Fprintf(out, "NOT EXCLUDED: %+q, who has a wallet. The list has %+q.\n", other, d.ID)
			} else {
				fmt.Fprintf(out, "Check that the list means %+q and not %+q. Each has a wallet.\n", d.ID, other)
			}
		}
	}
	if slices.ContainsFunc(r.Doubtful, doubtfulID.probablyChanged) {
		fmt.Fprintln(out, "Export the ids as text, and load the list again. If similar ids are different people, pass --allow-similar and --allow-unknown-player.")
	}
	if r.NotCompared != "" {
		fmt.Fprintf(out, "The ids could not be checked for a spreadsheet's changes, so load the list again later: %s\n", r.NotCompared)
	}
	switch {
	case !r.DryRun:
		fmt.Fprintf(out, "Players excluded: %d (%d without a wallet).\n", r.Players, r.WithoutWallet)
	case r.NotCompared != "":
		fmt.Fprintf(out, "Players to exclude: %d. Nothing has changed yet.\n", r.Players)
	default:
		fmt.Fprintf(out, "Players to exclude: %d (%d without a wallet). Nothing has changed yet.\n", r.Players, r.WithoutWallet)
	}
	return out.Flush()
}
