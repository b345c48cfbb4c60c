package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"
)

// The default administrator and club of a new slotopol installation, from its README.
const (
	slotopolAdmin  = "admin@example.org"
	slotopolSecret = "0YBoaT"
	slotopolClub   = 1
)

// slotopolGame has 5 x 3 symbols, five lines and no free games, so every call is one
// complete, paid round.
const slotopolGame = "novomatic/sizzlinghot"

const (
	// slotopolPurse is the largest amount that slotopol lets a wallet receive at once.
	slotopolPurse = 100_000
	// slotopolBank is the amount from which the club (slotopol's term for a casino)
	// pays wins. It is large because slotopol redraws a spin whose win the club cannot
	// pay.
	slotopolBank = 1_000_000_000
)

// slotopolPlayer is one player with an account, a game and a connection. It shares the
// CPUs with the server, so it minimises its own work: it reuses one encoded request
// and decodes only the fields that it checks.
type slotopolPlayer struct {
	request []byte
	conn    net.Conn
	in      *bufio.Reader
	body    bytes.Buffer
	wallet  float64
	spinID  uint64
}

type fields map[string]any

// createPlayers creates n players, each with a funded account and a game.
func (s *slotopolServer) createPlayers(ctx context.Context, n int) ([]*slotopolPlayer, error) {
	admin, err := s.signIn(ctx, slotopolAdmin, slotopolSecret)
	if err != nil {
		return nil, err
	}
	if err := s.call(ctx, admin, "/club/cashin", fields{"cid": slotopolClub, "banksum": slotopolBank}, nil); err != nil {
		return nil, err
	}
	var players []*slotopolPlayer
	for i := range n {
		p, err := s.createPlayer(ctx, admin, fmt.Sprintf("player-%d@example.org", i))
		if err != nil {
			return players, err
		}
		players = append(players, p)
	}
	return players, nil
}

func (s *slotopolServer) signIn(ctx context.Context, email, secret string) (string, error) {
	var signed struct{ Access string }
	err := s.call(ctx, "", "/signin", fields{"email": email, "secret": secret}, &signed)
	return signed.Access, err
}

func (s *slotopolServer) createPlayer(ctx context.Context, admin, email string) (*slotopolPlayer, error) {
	var account struct{ UID uint64 }
	if err := s.call(ctx, "", "/signup", fields{"email": email, "secret": email}, &account); err != nil {
		return nil, err
	}
	token, err := s.signIn(ctx, email, email)
	if err != nil {
		return nil, err
	}
	if err := s.call(ctx, admin, "/prop/wallet/add", fields{"cid": slotopolClub, "uid": account.UID, "sum": slotopolPurse}, nil); err != nil {
		return nil, err
	}
	var game struct {
		GID    uint64
		Wallet float64
	}
	if err := s.call(ctx, token, "/game/new", fields{"cid": slotopolClub, "uid": account.UID, "alias": slotopolGame}, &game); err != nil {
		return nil, err
	}
	r, err := slotopolRequest(ctx, s.address, token, "/slot/spin", fields{"gid": game.GID})
	if err != nil {
		return nil, err
	}
	return newSlotopolPlayer(r, game.Wallet)
}

func newSlotopolPlayer(spin *http.Request, wallet float64) (*slotopolPlayer, error) {
	var text bytes.Buffer
	err := spin.Write(&text)
	return &slotopolPlayer{request: text.Bytes(), wallet: wallet}, err
}

// connect opens the player's connection, which times out after the given duration.
func (p *slotopolPlayer) connect(ctx context.Context, address string, limit time.Duration) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	p.conn, p.in = conn, bufio.NewReader(conn)
	return conn.SetDeadline(time.Now().Add(limit))
}

func closeAll(players []*slotopolPlayer) {
	for _, p := range players {
		if p.conn != nil {
			_ = p.conn.Close()
		}
	}
}

// refusal is an error response, or a response that is not a valid round.
type refusal struct{ what string }

func (r *refusal) Error() string { return r.what }

// spin plays one round and verifies the new balance.
func (p *slotopolPlayer) spin() error {
	if _, err := p.conn.Write(p.request); err != nil {
		return err
	}
	response, err := http.ReadResponse(p.in, nil)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	p.body.Reset()
	if _, err := p.body.ReadFrom(response.Body); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return &refusal{response.Status + ": " + p.body.String()}
	}
	var round struct {
		SID    uint64
		Wallet float64
		Game   struct{ Bet, Sel, Gain float64 }
	}
	if err := json.Unmarshal(p.body.Bytes(), &round); err != nil {
		return &refusal{err.Error()}
	}
	before, last, stake := p.wallet, p.spinID, round.Game.Bet*round.Game.Sel
	p.wallet, p.spinID = round.Wallet, round.SID
	// Stakes and wins are whole coins, so the floating-point sum has no rounding error
	// and can be compared exactly.
	if stake <= 0 || round.SID <= last || round.Wallet != before-stake+round.Game.Gain {
		return &refusal{fmt.Sprintf("after spin %d with %g coins: %s", last, before, p.body.String())}
	}
	return nil
}

// refusals counts failed spins, so that the error shows whether a few or all of them
// failed.
type refusals struct {
	lock  sync.Mutex
	count int
	first error
}

// note records a refusal and returns nil so that the player continues. It returns
// other errors unchanged.
func (r *refusals) note(err error) error {
	refused, ok := errors.AsType[*refusal](err)
	if !ok {
		return err
	}
	r.lock.Lock()
	defer r.lock.Unlock()
	if r.count++; r.first == nil {
		r.first = refused
	}
	return nil
}

func (r *refusals) err() error {
	r.lock.Lock()
	defer r.lock.Unlock()
	if r.count == 0 {
		return nil
	}
	return fmt.Errorf("%d spins failed, the first with %w", r.count, r.first)
}
