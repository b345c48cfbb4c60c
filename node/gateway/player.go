package gateway

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/transport/connlimit"
	"github.com/edgereel/edgereel/wallet"
)

// players implements PlayerService.
type players struct{ *Gateway }

var _ edgereelv1connect.PlayerServiceHandler = (*players)(nil)

// Game is a game as ListGames shows it.
type Game struct {
	ID, Version, Digest string
	Modes               []Mode
	Enabled             bool
	// Manifest is nil while this node has not loaded the game.
	Manifest *gamelogic.Manifest
}

// Mode is one bet mode of a Game.
type Mode struct {
	Name     string
	CostX100 uint32
	RTP      string
	MaxWinX  uint64
}

func (p *players) GetWallet(ctx context.Context, req *edgereelv1.GetWalletRequest) (*edgereelv1.GetWalletResponse, error) {
	if req.GetStale() {
		connlimit.MarkProbe(ctx)
	}
	return p.readWallet(ctx, req)
}

func (p *players) readWallet(ctx context.Context, req *edgereelv1.GetWalletRequest) (*edgereelv1.GetWalletResponse, error) {
	res := &edgereelv1.GetWalletResponse{}
	if req.GetStale() {
		if w, pos := p.stale(admitted(ctx).principal, req.GetWallet()); w != nil {
			hideOtherGames(admitted(ctx).principal, w)
			return &edgereelv1.GetWalletResponse{Wallet: w, Position: pos, Stale: true}, nil
		}
	}
	err := p.route(ctx, req, res)
	hideOtherGames(admitted(ctx).principal, res.GetWallet())
	return res, err
}

// stale reads a wallet from the local replica and returns it with the replica's
// position. It returns nil if the call has to go to the leader instead.
func (g *Gateway) stale(by *edgereelv1.Principal, text string) (*edgereelv1.Wallet, *edgereelv1.Position) {
	id, err := wallet.ParseID(text)
	if err != nil {
		return nil, nil
	}
	shard := g.cfg.Router.Slots().Of(id.Slot())
	replica := g.cfg.Replica(shard.ID)
	if replica == nil {
		return nil, nil
	}
	var v wallet.View
	var head wallet.Head
	var box wallet.Outbox
	var ok bool
	replica.View(func(sh *wallet.Shard) {
		if v, ok = sh.View(id); v.Seamless {
			box, _ = sh.Outbox(id)
		}
		head = sh.Head()
	})
	if !ok || v.Operator != by.GetOperator() || leader.Ended(by, &v) {
		return nil, nil
	}
	message := leader.WalletMessage(&v)
	// Clients probe every node with this read, so it must not call the casino.
	if v.Seamless && by.GetWallet() != "" {
		leader.ShowLastBalance(&box, message)
	}
	replica.View(func(sh *wallet.Shard) { brands.AddRules(sh, id, message.GetSessions(), g.cfg.Brands.Registered) })
	return message, &edgereelv1.Position{
		Shard: shard.ID, Epoch: head.Epoch, ShardSeq: head.Seq, ShardHash: head.Hash.String(), WalletSeq: v.Seq,
		ShardTimeMs: head.TimeMS, Node: g.cfg.Node,
	}
}

func (p *players) ListGames(ctx context.Context, _ *edgereelv1.ListGamesRequest) (*edgereelv1.ListGamesResponse, error) {
	res := &edgereelv1.ListGamesResponse{}
	profile := p.cfg.Brands.Registered(admitted(ctx).principal.GetOperator())
	games, bound := p.cfg.Games, admitted(ctx).principal.GetGame()
	if bound != "" && p.cfg.OnlyGame != nil {
		games = func() []Game { return p.cfg.OnlyGame(bound) }
	}
	for _, g := range games() {
		if bound != "" && g.ID != bound {
			continue
		}
		if version := profile.PinnedVersion(g.ID); version != "" {
			g = p.cfg.PinnedGame(g.ID, version)
		}
		m := &edgereelv1.Game{Id: g.ID, Version: g.Version, Digest: g.Digest, Enabled: g.Enabled}
		for i, mode := range g.Modes {
			if i == 0 {
				m.Rtp = mode.RTP
			}
			m.Modes = append(m.Modes, &edgereelv1.Mode{Name: mode.Name, CostX100: mode.CostX100, Rtp: mode.RTP, MaxWinX: mode.MaxWinX})
		}
		if g.Manifest != nil {
			m.Name, m.StakeMultipleMinor, m.UnitStake = g.Manifest.Name, g.Manifest.StakeMultipleMinor, g.Manifest.UnitStake
			for _, a := range g.Manifest.Actions {
				m.Actions = append(m.Actions, &edgereelv1.Action{Id: a.ID, Name: a.Name, Choices: a.Choices})
			}
		}
		res.Games = append(res.Games, m)
	}
	res.Games = p.offeredGames(ctx, res.GetGames())
	if p.isEdge() {
		p.addDetails(ctx, res.GetGames())
	}
	return res, nil
}

func (p *players) OpenSession(ctx context.Context, req *edgereelv1.OpenSessionRequest) (*edgereelv1.OpenSessionResponse, error) {
	res := &edgereelv1.OpenSessionResponse{}
	return res, p.route(ctx, req, res)
}

func (p *players) Play(ctx context.Context, req *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	return p.routeStep(ctx, req)
}

func (p *players) LookUpStep(ctx context.Context, req *edgereelv1.LookUpStepRequest) (*edgereelv1.PlayResponse, error) {
	return p.routeStep(ctx, req)
}

func (p *players) routeStep(ctx context.Context, req walletRequest) (*edgereelv1.PlayResponse, error) {
	res := &edgereelv1.PlayResponse{}
	return res, p.route(ctx, req, res)
}

func (p *players) CloseSession(ctx context.Context, req *edgereelv1.CloseSessionRequest) (*edgereelv1.CloseSessionResponse, error) {
	res := &edgereelv1.CloseSessionResponse{}
	return res, p.route(ctx, req, res)
}
