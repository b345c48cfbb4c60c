package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/playerid"
	"github.com/edgereel/edgereel/client"
)

// singleBlocks limits the calls in flight that block one player. Each involves every shard.
const singleBlocks = 32

// excluder places the same block on many players.
type excluder struct {
	operator *client.Operator
	// block names no player. All players share its idempotency key, whose scope is one player.
	block   *edgereelv1.BlockPlayerRequest
	singles chan struct{}
	shown   *progress
	done    atomic.Int64
	// outage is the first error that is not about one player.
	outage atomic.Pointer[error]
}

// exclude blocks the players, and notes which of them have no wallet at that time.
func (p *playerExclude) exclude(ctx context.Context, std *streams, operator *client.Operator, players []listedPlayer, untilMS int64) error {
	e := &excluder{
		operator: operator, singles: make(chan struct{}, singleBlocks),
		block: &edgereelv1.BlockPlayerRequest{Key: rand.Text(), Person: p.Person, Reason: p.Reason, BlockId: p.ID, UntilMs: untilMS, SelfExclusion: true},
		shown: startProgress(std.err, progressWords{"excluding", "excluded", "players"}, len(players), !p.JSON && isTerminal(std.err)),
	}
	defer e.shown.end()
	parts := slices.Collect(slices.Chunk(players, playerid.MaxBlocked))
	if err := inWindow(ctx, parts, func(part []listedPlayer) error { return e.sendList(ctx, part) }); err != nil {
		next := "load the list again"
		if call, ok := errors.AsType[*client.Error](err); ok && call.Code == "block_exists" {
			next += " with another --id"
			call.Hint = fmt.Sprintf("This list has not excluded that player, whose block %q has other terms. Another --id adds the exclusion, and keeps that block.", p.ID)
		}
		return fmt.Errorf("%w; at least %d of %d players were excluded, so %s", err, e.done.Load(), len(players), next)
	}
	return nil
}

// sendList repeats the block for each player whom the list's response does not confirm. That
// returns the cause.
func (e *excluder) sendList(ctx context.Context, players []listedPlayer) error {
	req := proto.CloneOf(e.block)
	for _, player := range players {
		req.Players = append(req.Players, player.id)
	}
	res, err := e.operator.BlockPlayer(ctx, req)
	if err != nil && client.EffectOf(err) != client.NotApplied {
		return err
	}
	var singles errgroup.Group
	for i, player := range players {
		if err != nil || slices.Contains(res.GetUnconfirmedPlayers(), player.id) {
			singles.Go(func() error { return e.sendOne(ctx, &players[i]) })
		} else {
			e.note(&players[i], slices.Contains(res.GetPlayersWithoutWallet(), player.id))
		}
	}
	return singles.Wait()
}

func (e *excluder) sendOne(ctx context.Context, player *listedPlayer) error {
	e.singles <- struct{}{}
	defer func() { <-e.singles }()
	if err := e.outage.Load(); err != nil {
		return *err
	}
	req := proto.CloneOf(e.block)
	req.Player = player.id
	res, err := e.operator.BlockPlayer(ctx, req)
	if err != nil {
		if err = fmt.Errorf("%w (player %q)", err, player.id); client.CodeOf(err) != "block_exists" {
			e.outage.CompareAndSwap(nil, &err)
		}
		return err
	}
	e.note(player, len(res.GetWallets()) == 0)
	return nil
}

func (e *excluder) note(player *listedPlayer, noWallet bool) {
	player.noWallet = noWallet
	e.done.Add(1)
	e.shown.add(1)
}
