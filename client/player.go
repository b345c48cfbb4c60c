package client

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Player makes calls for one player and wallet. It is safe for concurrent use, but a Session is not.
type Player struct {
	handle
	wallet string
}

// Player returns a Player for wallet that authenticates with token.
func (c *Client) Player(token, wallet string) *Player {
	return &Player{handle: handle{c: c, token: token, isPlayer: true}, wallet: wallet}
}

// Wallet returns the ID of the player's wallet.
func (p *Player) Wallet() string { return p.wallet }

// GetWallet returns the balance and open sessions. The read is linearizable unless
// stale is set, in which case the nearest replica responds immediately.
func (p *Player) GetWallet(ctx context.Context, stale bool) (*edgereelv1.GetWalletResponse, error) {
	request := &edgereelv1.GetWalletRequest{Wallet: p.wallet, Stale: stale}
	return invoke(ctx, &p.handle, operation{kind: "read", local: stale}, (*node).playerWallet, request)
}

// ListGames lists the available games.
func (p *Player) ListGames(ctx context.Context) (*edgereelv1.ListGamesResponse, error) {
	request := &edgereelv1.ListGamesRequest{}
	return invoke(ctx, &p.handle, operation{kind: "list_games", local: true}, (*node).ListGames, request)
}

// OpenSession opens a game session. The response contains a commitment (a hash) of the
// session's secret server seed. key is the idempotency key. Reuse it when retrying a
// call whose outcome is unknown.
func (p *Player) OpenSession(ctx context.Context, game, key, clientSeed string) (*edgereelv1.OpenSessionResponse, error) {
	request := &edgereelv1.OpenSessionRequest{Wallet: p.wallet, Game: game, Key: key, ClientSeed: clientSeed}
	return invoke(ctx, &p.handle, operation{kind: "open_session"}, (*node).OpenSession, request)
}

// CommitNext is like GetWallet, but also makes the cluster choose the server seed of
// the next session if it has not yet done so. The returned NextCommitment is a hash of
// that seed, to be passed to OpenCommitted.
func (p *Player) CommitNext(ctx context.Context) (*edgereelv1.GetWalletResponse, error) {
	p.c.rememberPlayer(p.currentToken(), p.wallet) // while the connections of the probes are still open
	request := &edgereelv1.GetWalletRequest{Wallet: p.wallet, CommitNext: true}
	return invoke(ctx, &p.handle, operation{kind: "read"}, (*node).playerWallet, request)
}

// OpenCommitted is like OpenSession, but requires the session to use the server seed
// of an earlier commitment. If the session opens with a different seed, it returns
// both the response and an error with CodeCommitmentBroken. Use a new client seed for
// each session, or the server could choose its seed to suit the known client seed.
func (p *Player) OpenCommitted(ctx context.Context, game, key, clientSeed, commitment string) (*edgereelv1.OpenSessionResponse, error) {
	request := &edgereelv1.OpenSessionRequest{Wallet: p.wallet, Game: game, Key: key, ClientSeed: clientSeed, Commitment: commitment}
	opened, err := invoke(ctx, &p.handle, operation{kind: "open_session"}, (*node).OpenSession, request)
	if got := opened.GetSession().GetCommitment(); err == nil && commitment != "" && got != commitment {
		return opened, &Error{
			Effect: NotApplied, Code: CodeCommitmentBroken, Hint: "Close the session without playing, and report the node.",
			Err: fmt.Errorf("session %s has the commitment %s, the player was shown %s", opened.GetSession().GetSession(), got, commitment),
		}
	}
	return opened, err
}

// Play settles one step. The idempotency key is (session, step), so a retry returns
// the original result. If the step is so old that the shard no longer caches its
// result, Play fetches the result with a lookup. In that case nothing checks that the
// retry matches the original request.
func (p *Player) Play(ctx context.Context, request *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	return p.play(ctx, request, false)
}

func (p *Player) play(ctx context.Context, request *edgereelv1.PlayRequest, yields bool) (*edgereelv1.PlayResponse, error) {
	request = proto.CloneOf(request)
	request.Wallet = p.wallet
	ask := &edgereelv1.LookUpStepRequest{Wallet: p.wallet, Session: request.GetSession(), Step: request.GetStep()}
	played, err := invoke(ctx, &p.handle, operation{
		kind: "play", yields: yields,
		lookUp: func(ctx context.Context, n *node) (proto.Message, error) { return n.LookUpStep(ctx, ask) },
	}, (*node).Play, request)
	if err == nil {
		p.inRound.Store(played.GetRoundOpen())
		p.c.rememberPlayer(p.currentToken(), p.wallet)
	}
	return played, err
}

// LookUpStep returns the result of a committed step.
func (p *Player) LookUpStep(ctx context.Context, session string, step uint64) (*edgereelv1.PlayResponse, error) {
	request := &edgereelv1.LookUpStepRequest{Wallet: p.wallet, Session: session, Step: step}
	return invoke(ctx, &p.handle, operation{kind: "look_up_step"}, (*node).LookUpStep, request)
}

// CloseSession closes a session and reveals its seed. It is idempotent.
func (p *Player) CloseSession(ctx context.Context, session string) (*edgereelv1.CloseSessionResponse, error) {
	request := &edgereelv1.CloseSessionRequest{Wallet: p.wallet, Session: session}
	return invoke(ctx, &p.handle, operation{kind: "close_session"}, (*node).CloseSession, request)
}
