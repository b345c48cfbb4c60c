package leader

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/playerid"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// indexPage is how many directory entries are read while the shard is locked.
	indexPage = 512
	// indexIdle is how long an unused index stays in memory.
	indexIdle = time.Minute
	// indexLists is how many of an operator's lists can share an index.
	indexLists = 16
	maxSimilar = 4
)

// playerIndexes lets all parts of a long list share one scan of the player directory.
type playerIndexes struct {
	// lock guards byOperator and its values. It is a channel so that a call can stop waiting.
	lock       chan struct{}
	byOperator map[string]*playerIndex
}

// playerIndex finds an operator's claims by the [playerid.Forms] of their players. It holds no
// player IDs, so it cannot name an erased player.
type playerIndex struct {
	// lists holds the IDs of the lists that began before the scan did.
	lists   []string
	seed    maphash.Seed
	entries []indexEntry
	// after is where an interrupted scan continues.
	after    wallet.Hash
	complete bool
	idle     *time.Timer
}

type indexEntry struct {
	form   uint64
	lookup wallet.Hash
}

func byForm(a, b indexEntry) int { return cmp.Compare(a.form, b.form) }

// forList returns the index for a list, which is empty if the list is new. The caller holds the lock.
func (p *playerIndexes) forList(operator, list string) *playerIndex {
	index := p.byOperator[operator]
	if index == nil {
		index = &playerIndex{}
		index.idle = time.AfterFunc(indexIdle, func() {
			p.lock <- struct{}{}
			delete(p.byOperator, operator)
			<-p.lock
		})
		p.byOperator[operator] = index
	}
	index.idle.Reset(indexIdle)
	if !slices.Contains(index.lists, list) {
		lists := append(index.lists[max(len(index.lists)+1-indexLists, 0):], list)
		*index = playerIndex{lists: lists, seed: maphash.MakeSeed(), idle: index.idle}
	}
	return index
}

// matchPlayers compares player IDs with those in this shard's part of the directory.
func (s *Service) matchPlayers(ctx context.Context, call *Call, req *edgereelv1.MatchPlayersRequest) (proto.Message, error) {
	if s.cfg.OpenIdentity == nil {
		return nil, unknownProcedure(call)
	}
	// This read makes sure that the replica leads, and has every claim from before the call.
	// Reads of one player take turns, so each part of a list reads another.
	if _, err := s.findPlayer(ctx, call, &edgereelv1.FindPlayerRequest{Player: cmp.Or(req.GetPlayers()...)}); err != nil {
		return nil, err
	}
	select {
	case s.players.lock <- struct{}{}:
		defer func() { <-s.players.lock }()
	case <-ctx.Done():
		return nil, stillIndexing()
	}
	index := s.players.forList(call.Principal.GetOperator(), req.GetListId())
	if err := s.completeIndex(ctx, call.Principal.GetOperator(), index); err != nil {
		return nil, err
	}
	res := &edgereelv1.MatchPlayersResponse{}
	for _, player := range req.GetPlayers() {
		match, err := s.matchPlayer(index, player)
		if err != nil {
			return nil, err
		}
		res.Matches = append(res.Matches, match)
	}
	return res, nil
}

func stillIndexing() error {
	return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeUnavailable, Detail: "the shard is still reading its player directory"}
}

func (s *Service) completeIndex(ctx context.Context, operator string, index *playerIndex) (err error) {
	for !index.complete {
		if ctx.Err() != nil {
			return stillIndexing()
		}
		var claims []wallet.Claim
		var next wallet.Hash
		if s.cfg.Group.View(func(sh *wallet.Shard) { claims, next, err = sh.ClaimsAfter(operator, index.after, indexPage) }); err != nil {
			return err
		}
		entries := index.entries
		for _, claim := range claims {
			player, err := s.claimant(&claim)
			if err != nil {
				return err
			}
			for _, form := range playerid.Forms(player) {
				entries = append(entries, indexEntry{maphash.String(index.seed, form), claim.Lookup})
			}
		}
		if index.entries, index.after, index.complete = entries, next, next.IsZero(); index.complete {
			slices.SortFunc(index.entries, byForm)
		}
	}
	return nil
}

// resembling returns the claims of the players whose IDs equal or resemble an ID.
func (index *playerIndex) resembling(listed string) (lookups []wallet.Hash) {
	for _, reading := range playerid.Readings(listed) {
		form := maphash.String(index.seed, reading)
		i, _ := slices.BinarySearchFunc(index.entries, indexEntry{form: form}, byForm)
		for ; i < len(index.entries) && index.entries[i].form == form; i++ {
			lookups = append(lookups, index.entries[i].lookup)
		}
	}
	return lookups
}

func (s *Service) matchPlayer(index *playerIndex, listed string) (*edgereelv1.PlayerMatch, error) {
	match := &edgereelv1.PlayerMatch{}
	for _, lookup := range index.resembling(listed) {
		var claim wallet.Claim
		var exists bool
		if s.cfg.Group.View(func(sh *wallet.Shard) { claim, exists = sh.ClaimAt(lookup) }); !exists {
			continue
		}
		switch player, err := s.claimant(&claim); {
		case err != nil:
			return nil, err
		case player == listed:
			match.HasWallet = true
		case len(match.GetSimilar()) < maxSimilar && !slices.Contains(match.GetSimilar(), player):
			match.Similar = append(match.Similar, player)
		}
	}
	return match, nil
}

func (s *Service) claimant(claim *wallet.Claim) (string, error) {
	player, err := s.cfg.OpenIdentity(claim.Wallet, claim.Identity, claim.WrappedKey)
	if err != nil {
		return "", fmt.Errorf("decrypt the player of wallet %s: %w", claim.Wallet, err)
	}
	return player, nil
}
