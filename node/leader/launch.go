package leader

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/wallet"
)

// checkLaunch returns the module that a wallet plays in a game, after redeeming the launch
// code if the request has one.
func (s *Service) checkLaunch(ctx context.Context, call *Call, req *edgereelv1.CheckLaunchRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	key := sha256.Sum256([]byte(req.GetKey()))
	redeem := &wallet.Redeem{
		Meta: meta(call, ""), Wallet: id, Game: req.GetGame(),
		Code: req.GetCode(), KeyDigest: binary.BigEndian.Uint64(key[:]), ExpiresMS: req.GetCodeExpiresAtMs(),
	}
	res, err := s.commit(ctx, call, id, func(sh *wallet.Shard) (*wallet.Result, error) {
		if err := call.own(sh, id); err != nil || redeem.Code == 0 {
			return nil, err
		}
		return sh.PrepareRedeem(redeem)
	}, func() (wallet.Op, error) {
		if redeem.Code == 0 {
			return &wallet.Read{Wallet: id}, nil
		}
		return redeem, nil
	})
	if err != nil {
		return nil, err
	}
	// A retry gets a new token, so it must pass these checks too.
	var module wallet.Hash
	var view wallet.View
	var latestCodeMS int64
	s.cfg.Group.View(func(sh *wallet.Shard) {
		view, _ = sh.View(id)
		latestCodeMS = sh.LatestCodeMS(id)
		module, err = sh.LaunchModule(id, req.GetGame())
	})
	switch {
	case Ended(call.Principal, &view):
		return nil, endedToken()
	case err != nil:
		return nil, err
	}
	if err := s.checkStakesShown(&view, req.GetGame(), module); err != nil {
		return nil, err
	}
	return &edgereelv1.CheckLaunchResponse{ModuleDigest: module.String(), TokenGeneration: view.Tokens, Position: s.position(&res), LatestCodeMs: latestCodeMS}, nil
}

// checkStakesShown refuses a game whose page would offer stakes that it cannot show, unless the wallet
// has a round to finish in it.
func (s *Service) checkStakesShown(v *wallet.View, game string, module wallet.Hash) error {
	hasRound := func(ses wallet.SessionView) bool { return ses.Game == game && ses.Round != nil }
	if s.cfg.RunsAdapter == nil || slices.ContainsFunc(v.Sessions, hasRound) {
		return nil
	}
	var rules wallet.GameRules
	s.cfg.Group.View(func(sh *wallet.Shard) { rules = sh.GameRules(v.Wallet, game) })
	hidden := brands.HiddenStake(game, v.Currency, &rules)
	if hidden == nil || len(rules.Modes) == 0 {
		return nil
	}
	switch adapted, err := s.cfg.RunsAdapter(game, module); {
	case err != nil:
		return notReady(err)
	case adapted:
		return refuse(wallet.CodeNotOffered, "%v", hidden)
	}
	return nil
}

// checkGame refuses a caller whose token is bound to another game.
func (c *Call) checkGame(game string) error {
	if bound := c.Principal.GetGame(); bound != "" && game != "" && game != bound {
		return refuse("wrong_game", "the token is only for the game %s", bound)
	}
	return nil
}

// checkRequestedGame applies checkGame to the game or open session that the request names. A
// closed session cannot change, so it is enough to check the results that it returns.
func (c *Call) checkRequestedGame(in *wallet.Inspector) error {
	if c.Principal.GetGame() == "" {
		return nil
	}
	switch req := c.Request.(type) {
	case interface{ GetGame() string }:
		return c.checkGame(req.GetGame())
	case interface{ GetSession() string }:
		named, _ := wallet.ParseRef(req.GetSession()) // the handler has validated it
		return c.checkGame(in.Game(named.Number))
	}
	return nil
}

// recallFor is like recall, but refuses the result of a game that the caller may not play.
func (s *Service) recallFor(ctx context.Context, call *Call, id wallet.ID, seq uint64) (wallet.Result, error) {
	res, err := s.recall(ctx, id, seq)
	if err != nil {
		return res, err
	}
	return res, call.checkGame(res.Game)
}
