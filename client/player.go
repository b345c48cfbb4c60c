package client

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Player makes the calls of one player with one wallet. It belongs to one
// goroutine.
type Player struct {
	handle
	wallet string
}

// Player speaks for the holder of a player token.
func (c *Client) Player(token, wallet string) *Player {
	return &Player{handle: handle{c: c, token: token}, wallet: wallet}
}

// Wallet is the wallet the player plays with.
func (p *Player) Wallet() string { return p.wallet }

// GetWallet reads balance and open sessions: linearizable, or at once from the
// nearest replica when stale is set.
func (p *Player) GetWallet(ctx context.Context, stale bool) (*edgereelv1.GetWalletResponse, error) {
	request := &edgereelv1.GetWalletRequest{Wallet: p.wallet, Stale: stale}
	return invoke(ctx, &p.handle, operation{kind: "read", local: stale}, (*node).playerWallet, request)
}

// ListGames lists what can be played.
func (p *Player) ListGames(ctx context.Context) (*edgereelv1.ListGamesResponse, error) {
	request := &edgereelv1.ListGamesRequest{}
	return invoke(ctx, &p.handle, operation{kind: "list_games", local: true}, (*node).ListGames, request)
}

// OpenSession starts a sitting at a game and commits its seed. The key makes it
// idempotent: keep it while the effect is unknown.
func (p *Player) OpenSession(ctx context.Context, game, key, clientSeed string) (*edgereelv1.OpenSessionResponse, error) {
	request := &edgereelv1.OpenSessionRequest{Wallet: p.wallet, Game: game, Key: key, ClientSeed: clientSeed}
	return invoke(ctx, &p.handle, operation{kind: "open_session"}, (*node).OpenSession, request)
}

// CommitNext reads the wallet like GetWallet and has the seed of its next session
// committed, if that is not done yet: NextCommitment of the answer is for
// OpenCommitted. It is empty where the cluster cannot commit ahead yet, and from nodes of
// the first release, which refuse to be asked.
func (p *Player) CommitNext(ctx context.Context) (*edgereelv1.GetWalletResponse, error) {
	request := &edgereelv1.GetWalletRequest{Wallet: p.wallet, CommitNext: true}
	found, err := invoke(ctx, &p.handle, operation{kind: "read"}, (*node).playerWallet, request)
	if CodeOf(err) == codeUnknownField {
		if found, err = p.GetWallet(ctx, false); err == nil {
			found = proto.CloneOf(found)          // an observer has the answer
			found.GetWallet().NextCommitment = "" // the node passes it on and would not take it
		}
	}
	return found, err
}

// OpenCommitted is OpenSession with the seed that the player was shown the commitment
// of before: a session that opens with another is an error with the code
// CodeCommitmentBroken, given with the answer that names the session. The client seed
// must be new for each session, or the seed could be chosen for it all the same.
func (p *Player) OpenCommitted(ctx context.Context, game, key, clientSeed, commitment string) (*edgereelv1.OpenSessionResponse, error) {
	request := &edgereelv1.OpenSessionRequest{Wallet: p.wallet, Game: game, Key: key, ClientSeed: clientSeed, Commitment: commitment}
	opened, err := invoke(ctx, &p.handle, operation{kind: "open_session"}, (*node).OpenSession, request)
	if commitment != "" && CodeOf(err) == codeUnknownField {
		// While nodes are replaced, one of the first release may be asked after a newer one. It
		// cannot be told the commitment, and its leader holds the session to it all the same.
		opened, err = p.OpenSession(ctx, game, key, clientSeed)
	}
	if got := opened.GetSession().GetCommitment(); err == nil && commitment != "" && got != commitment {
		return opened, &Error{
			Effect: NotApplied, Code: CodeCommitmentBroken, Hint: "Close the session without playing, and report the node.",
			Err: fmt.Errorf("session %s has the commitment %s, the player was shown %s", opened.GetSession().GetSession(), got, commitment),
		}
	}
	return opened, err
}

// Play settles one step. (session, step) is its key: calling again with the
// same request returns the first result. A step that left the retained window
// is looked up, and then answers whatever body decided it.
func (p *Player) Play(ctx context.Context, request *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	return p.play(ctx, request, false)
}

func (p *Player) play(ctx context.Context, request *edgereelv1.PlayRequest, yields bool) (*edgereelv1.PlayResponse, error) {
	request = proto.CloneOf(request)
	request.Wallet = p.wallet
	ask := &edgereelv1.LookUpStepRequest{Wallet: p.wallet, Session: request.GetSession(), Step: request.GetStep()}
	streamed := p.stats.Streamed
	played, err := invoke(ctx, &p.handle, operation{
		kind: "play", yields: yields,
		lookUp: func(ctx context.Context, n *node) (proto.Message, error) { return n.LookUpStep(ctx, ask) },
	}, (*node).Play, request)
	if err == nil {
		p.inRound = played.GetRoundOpen()
		p.c.sits(p.token, p.wallet)
		if p.stats.Streamed == streamed {
			p.c.keepStream(p.at, seat{token: p.token, wallet: p.wallet})
		}
	}
	return played, err
}

// LookUpStep reads the result of a decided step.
func (p *Player) LookUpStep(ctx context.Context, session string, step uint64) (*edgereelv1.PlayResponse, error) {
	request := &edgereelv1.LookUpStepRequest{Wallet: p.wallet, Session: session, Step: step}
	return invoke(ctx, &p.handle, operation{kind: "look_up_step"}, (*node).LookUpStep, request)
}

// CloseSession ends a session and reveals its seed; repeating it answers the
// same.
func (p *Player) CloseSession(ctx context.Context, session string) (*edgereelv1.CloseSessionResponse, error) {
	request := &edgereelv1.CloseSessionRequest{Wallet: p.wallet, Session: session}
	return invoke(ctx, &p.handle, operation{kind: "close_session"}, (*node).CloseSession, request)
}
