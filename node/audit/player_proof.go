package audit

import (
	"context"
	"errors"
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/wallet"
)

// playerActor is the Meta.Actor of a player's own requests.
const playerActor = "player"

// ProveToPlayer returns the proof file of a round for the wallet's owner, whom the caller has
// authenticated. It first waits for the replica to reach minSeq. If game is not empty, the
// round must be of that game. It never includes a seed that a restore revealed (PROTOCOL 47).
func (s *Service) ProveToPlayer(ctx context.Context, ref wallet.Ref, game string, minSeq uint64) (string, error) {
	text, err := s.proveToPlayer(ctx, ref, game, minSeq)
	if namesFiles(err) {
		return "", api.Refuse("unavailable", "this node cannot prove round %s now", ref)
	}
	return text, err
}

// namesFiles reports whether an error can name files or the archive's location.
func namesFiles(err error) bool {
	code := api.DetailOf(err).GetCode()
	return code == "archived" || code == "journal_corrupt" || errors.Is(err, tree.ErrNotReady)
}

func (s *Service) proveToPlayer(ctx context.Context, ref wallet.Ref, game string, minSeq uint64) (string, error) {
	r, err := s.replica(s.shardOf(ref.Wallet))
	if err != nil {
		return "", err
	}
	if err := tree.AwaitRecord(ctx, r.Journal, minSeq); err != nil {
		return "", api.Refuse("unavailable", "%s", err)
	}
	_, round, err := findRound(ctx, r, scope{}, ref)
	switch {
	case err != nil:
		return "", searchError(ref, err)
	case round == nil:
		return "", api.Refuse("unknown_round", "the wallet has no round %s", ref)
	case game != "" && round.opening.res.Game != game:
		return "", api.Refuse("wrong_game", "the token is for the game %s", game)
	case slices.ContainsFunc(round.all(), byStaff):
		return "", api.Refuse("no_proof", "only the casino can export round %s, because its records hold the names and notes of staff", ref)
	}
	return s.prove(ctx, r, ref, round, nil)
}

func byStaff(o *operation) bool {
	actor := wallet.MetaOf(o.op).Actor
	return actor != playerActor && actor != wallet.ExpiryActor && o.res.Kind != wallet.KindPayJackpot
}
