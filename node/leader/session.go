package leader

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/telemetry/spans"
	"github.com/edgereel/edgereel/wallet"
)

func (s *Service) getWallet(ctx context.Context, call *Call, req *edgereelv1.GetWalletRequest) (proto.Message, error) {
	read := s.read
	if req.GetCommitNext() {
		read = s.commitNext
	}
	if id, err := wallet.ParseID(req.GetWallet()); err == nil {
		if err := s.awaitBet(ctx, id); err != nil {
			return nil, err
		}
		s.awaitClaims(ctx, id)
	}
	res, err := read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, err
	}
	message := WalletMessage(res.View)
	if res.View.Seamless {
		if err := s.showCasinoBalance(ctx, call, res.View.Wallet, message); err != nil {
			return nil, err
		}
	}
	s.addRules(res.View.Wallet, message.GetSessions()...)
	return &edgereelv1.GetWalletResponse{Wallet: message, Position: s.position(res)}, nil
}

// read reads a wallet through the Raft log, so the result includes every acknowledged
// operation.
func (s *Service) read(ctx context.Context, call *Call, text string) (*wallet.Result, error) {
	return s.view(ctx, call, text, undecided, func(id wallet.ID) (wallet.Op, error) { return &wallet.Read{Wallet: id}, nil })
}

// commitNext reads a wallet and, in the same Raft entry, fixes the server seed of the
// wallet's next session and publishes a commitment (hash) to it. The server therefore
// cannot choose its seed after seeing the player's seed.
func (s *Service) commitNext(ctx context.Context, call *Call, text string) (*wallet.Result, error) {
	var basis wallet.SessionBasis
	present := true
	return s.view(ctx, call, text, func(sh *wallet.Shard) (*wallet.Result, error) {
		id, err := wallet.ParseID(text)
		if err == nil {
			err = call.own(sh, id)
		}
		if err == nil {
			basis, present, err = sh.PrepareCommit(id)
		}
		return nil, err
	}, func(id wallet.ID) (wallet.Op, error) {
		if present {
			return &wallet.Read{Wallet: id}, nil
		}
		seed, _, err := s.drawSeed(id, basis)
		if err != nil {
			return nil, err
		}
		return &wallet.CommitSeed{
			Meta: meta(call, ""), Wallet: id, Session: basis.Session, Epoch: basis.Epoch,
			Commitment: seed.Commitment, Sealed: seed.Sealed, KeyID: seed.KeyID,
		}, nil
	})
}

// view commits an operation that returns a wallet view, and checks the caller's
// access.
func (s *Service) view(ctx context.Context, call *Call, text string,
	decide func(*wallet.Shard) (*wallet.Result, error), build func(wallet.ID) (wallet.Op, error),
) (*wallet.Result, error) {
	id, err := wallet.ParseID(text)
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	res, err := s.commit(ctx, call, id, decide, func() (wallet.Op, error) { return build(id) })
	switch {
	case err != nil:
		return nil, err
	case res.View.Operator != call.Principal.GetOperator():
		return nil, refuse(wallet.CodeWrongOperator, "the wallet belongs to another operator")
	case !call.decided && Ended(call.Principal, res.View):
		return nil, endedToken()
	}
	return &res, nil
}

func (s *Service) openSession(ctx context.Context, call *Call, req *edgereelv1.OpenSessionRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	var basis wallet.SessionBasis
	spans.SetGame(ctx, req.GetGame())
	siblingsErr := s.askSiblings(ctx, call, id)
	res, err := s.commitWithRoom(ctx, call, id, func(sh *wallet.Shard) (repeat *wallet.Result, err error) {
		if err = call.own(sh, id); err == nil {
			basis, repeat, err = sh.PrepareSession(id, req.GetKey(), req.GetGame())
		}
		if repeat == nil && err == nil {
			err = checkCommitment(req.GetCommitment(), basis.Next)
		}
		if repeat == nil && err == nil && sh.NeedsSiblings(id) {
			err = siblingsErr
		}
		return repeat, err
	}, func() (wallet.Op, error) { return s.sealSession(call, id, req, basis) })
	if err != nil {
		return nil, err
	}
	session := &edgereelv1.Session{
		Session: ref(id, res.Session), Game: res.Game, Commitment: res.Commitment.String(), ClientSeed: req.GetClientSeed(), NextStep: 1,
	}
	if res.Repeat {
		if err := s.reopened(ctx, &res, req, session); err != nil {
			return nil, err
		}
	}
	s.addRules(id, session)
	return &edgereelv1.OpenSessionResponse{Session: session, RealityCheck: realityMessage(res.Reality), Position: s.position(&res)}, nil
}

// checkCommitment rejects a request whose seed commitment does not match the server
// seed that was fixed for the next session. Generating a new server seed instead would
// be unfair, because the request has revealed the player's seed.
func checkCommitment(named string, next *wallet.Committed) error {
	if named == "" || next != nil && next.Commitment.String() == named {
		return nil
	}
	return refuse(CodeCommitmentChanged, "the next session does not use the seed with commitment %.64q", named)
}

// reopened completes the response to a retried OpenSession. It rejects a retry whose
// client seed differs from the original, because the client would wrongly assume that
// the new seed is in use. If the session has since been closed, the response says so,
// and the client does not try to play on it.
func (s *Service) reopened(ctx context.Context, res *wallet.Result, req *edgereelv1.OpenSessionRequest, session *edgereelv1.Session) error {
	op, err := s.decidedOp(ctx, res.Seq)
	if err != nil {
		return err
	}
	if o, ok := op.(*wallet.OpenSession); !ok || o.ClientSeed != req.GetClientSeed() {
		return refuse(wallet.CodeKeyReused, "key %q opened the session with another client seed", req.GetKey())
	}
	open := false
	s.cfg.Group.View(func(sh *wallet.Shard) {
		v, _ := sh.View(res.Wallet)
		for _, ses := range v.Sessions {
			open = open || ses.Session == res.Session
		}
	})
	if !open {
		session.Closed, session.NextStep = true, 0
	}
	return nil
}

// sealSession builds an OpenSession operation. It uses the server seed that commitNext
// fixed in advance. If there is no such seed, it generates one now. In either case,
// the seed is fixed before the first wager.
func (s *Service) sealSession(call *Call, id wallet.ID, req *edgereelv1.OpenSessionRequest, basis wallet.SessionBasis) (wallet.Op, error) {
	seed := basis.Next
	var algorithm gamelogic.Algorithm
	var err error
	if seed == nil {
		seed, algorithm, err = s.drawSeed(id, basis)
	} else {
		// Check that this node can decrypt the seed, or the session could be neither
		// played nor closed.
		var plain [32]byte
		plain, err = s.openSeed(seed.Sealed, seed.KeyID, id, basis.Session, basis.Epoch)
		algorithm = gamelogic.AlgorithmOf(plain) // the seed may predate a switch
	}
	if err != nil {
		return nil, err
	}
	return &wallet.OpenSession{
		Meta: meta(call, ""), Wallet: id, Key: req.GetKey(), Game: req.GetGame(), ClientSeed: req.GetClientSeed(),
		Session: basis.Session, Epoch: basis.Epoch, Commitment: seed.Commitment, Sealed: seed.Sealed, KeyID: seed.KeyID,
		Algorithm: uint32(algorithm),
	}, nil
}

// drawSeed generates a random server seed for a session and encrypts it. It also returns the seed's
// algorithm, which is the cluster's.
func (s *Service) drawSeed(id wallet.ID, basis wallet.SessionBasis) (*wallet.Committed, gamelogic.Algorithm, error) {
	algorithm := gamelogic.AlgorithmSeedsAndStep
	if s.cfg.DrawAlgorithm != nil {
		if algorithm = s.cfg.DrawAlgorithm(); algorithm == 0 {
			return nil, 0, notReady(errors.New("this node has not read the draw algorithm from the registry yet"))
		}
	}
	var seed [32]byte
	if _, err := io.ReadFull(s.cfg.Rand, seed[:]); err != nil {
		return nil, 0, notReady(errors.New("no entropy for a seed"))
	}
	seed = algorithm.Seed(seed)
	sealed, keyID, err := s.cfg.Seeds.Seal(seed, id, basis.Session, basis.Epoch)
	if err != nil {
		return nil, 0, notReady(fmt.Errorf("seal seed: %w", err))
	}
	return &wallet.Committed{Commitment: wallet.SeedCommitment(seed), Sealed: sealed, KeyID: keyID}, algorithm, nil
}

func (s *Service) closeSession(ctx context.Context, call *Call, req *edgereelv1.CloseSessionRequest) (proto.Message, error) {
	sess, err := session(req.GetWallet(), req.GetSession())
	if err != nil {
		return nil, err
	}
	var closing wallet.ClosingSession
	var epoch uint32
	res, err := s.commit(ctx, call, sess.Wallet, func(sh *wallet.Shard) (repeat *wallet.Result, err error) {
		epoch = sh.Head().Epoch
		if err = call.own(sh, sess.Wallet); err == nil {
			closing, repeat, err = sh.PrepareClose(sess.Wallet, sess.Number)
		}
		return repeat, err
	}, func() (wallet.Op, error) {
		seed, err := s.openSeed(closing.Sealed, closing.KeyID, sess.Wallet, sess.Number, epoch)
		if err != nil {
			return nil, err
		}
		return &wallet.CloseSession{Meta: meta(call, ""), Wallet: sess.Wallet, Session: sess.Number, Seed: seed}, nil
	})
	if isCode(err, wallet.CodeAlreadyDecided) {
		res, err = s.closedLongAgo(ctx, call, sess)
	}
	if err != nil {
		return nil, err
	}
	return &edgereelv1.CloseSessionResponse{
		Seed: res.Seed.String(), Commitment: res.Commitment.String(), Position: s.position(&res),
	}, nil
}

// closedLongAgo returns the result of closing a session that is no longer in memory.
// It searches the journal, so that the player still gets the server seed that they
// need to verify their rounds.
func (s *Service) closedLongAgo(ctx context.Context, call *Call, sess wallet.Ref) (wallet.Result, error) {
	at, err := s.search(ctx, sess, math.MaxUint64)
	if isCode(err, wallet.CodeUnknownStep) {
		return wallet.Result{}, refuse(wallet.CodeSessionExpired, "session %s ended with its epoch", sess)
	}
	if err != nil {
		return wallet.Result{}, err
	}
	return s.recallFor(ctx, call, sess.Wallet, at.Seq)
}
