package leader

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// siblingTimeout is how long a call waits for the player's other wallets, and
	// optionalSiblingTimeout how long if it can do without them.
	siblingTimeout         = 3 * time.Second
	optionalSiblingTimeout = 500 * time.Millisecond
)

// ReadDirectory answers a request from one replica of a shard.
func ReadDirectory(sh *wallet.Shard, req *edgereelv1.ReadDirectoryRequest) *edgereelv1.ReadDirectoryResponse {
	res := &edgereelv1.ReadDirectoryResponse{}
	var digest wallet.Hash
	for _, lookup := range req.GetLookups() {
		copy(digest[:], lookup)
		var found string
		if id, ok := sh.Claimed(digest); ok {
			found = id.String()
			res.Wallets = append(res.Wallets, found)
		}
		res.ByLookup = append(res.ByLookup, found)
	}
	if copy(digest[:], req.GetPerson()) == len(digest) {
		blocks, err := sh.PlayerBlock(digest)
		res.Block = blockTerm(blocks, sh.ClockMS())
		res.Blocked = err != nil || res.GetBlock() != nil
	}
	return res
}

func (s *Service) readDirectory(_ context.Context, call *Call, req *edgereelv1.ReadDirectoryRequest) (res proto.Message, err error) {
	s.cfg.Group.View(func(sh *wallet.Shard) {
		for _, lookup := range append([][]byte{req.GetPerson()}, req.GetLookups()...) {
			if len(lookup) == len(wallet.Hash{}) {
				err = cmp.Or(err, s.checkArea(sh, call.Principal.GetOperator(), wallet.Hash(lookup)))
			}
		}
		res = ReadDirectory(sh, req)
	})
	return res, err
}

// linkWallets introduces a wallet to those of its siblings that it does not know yet.
func (s *Service) linkWallets(ctx context.Context, call *Call, req *edgereelv1.LinkWalletsRequest) (proto.Message, error) {
	found, err := s.read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, err
	}
	_, known := s.sharedLimits(found.Wallet)
	added := slices.DeleteFunc(slices.Clone(req.GetSiblings()), func(id string) bool { return slices.Contains(known, id) })
	return &edgereelv1.LinkWalletsResponse{}, s.shareLimits(ctx, call, found.Wallet, added, siblingTimeout)
}

func (s *Service) sharedLimits(id wallet.ID) (own wallet.SharedLimits, siblings []string) {
	var known []wallet.Sibling
	s.cfg.Group.View(func(sh *wallet.Shard) { own, known = sh.SharedLimits(id) })
	for _, sibling := range known {
		siblings = append(siblings, sibling.Wallet.String())
	}
	return own, siblings
}

// shareLimits sends a wallet's state to siblings, and stores theirs. The siblings commit first,
// so a wallet that has called it and knows a sibling is also known to it.
func (s *Service) shareLimits(ctx context.Context, call *Call, id wallet.ID, siblings []string, timeout time.Duration) error {
	for len(siblings) != 0 {
		sent, _ := s.sharedLimits(id)
		received, left := s.exchangeWith(ctx, call, siblings, &sent, timeout)
		if len(received) != 0 {
			if err := s.syncLimits(ctx, call, &wallet.SyncLimits{Wallet: id, Siblings: received}); err != nil {
				return err
			}
		}
		// A concurrent change may have missed a sibling that the wallet did not know yet.
		if now, _ := s.sharedLimits(id); left != nil || now.Number == sent.Number {
			return left
		}
	}
	return nil
}

func (s *Service) exchangeWith(ctx context.Context, call *Call, siblings []string, own *wallet.SharedLimits, timeout time.Duration) ([]wallet.SharedLimits, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	received, errs := make([]wallet.SharedLimits, len(siblings)), make([]error, len(siblings))
	var work sync.WaitGroup
	for i, sibling := range siblings {
		work.Go(func() { received[i], errs[i] = s.exchangeWithOne(ctx, call, sibling, own) })
	}
	work.Wait()
	return slices.DeleteFunc(received, func(l wallet.SharedLimits) bool { return l.Wallet.IsZero() }), cmp.Or(errs...)
}

// exchangeWithOne returns the zero value if the sibling is not open. It links itself when it opens.
func (s *Service) exchangeWithOne(ctx context.Context, call *Call, sibling string, own *wallet.SharedLimits) (none wallet.SharedLimits, _ error) {
	id, err := wallet.ParseID(sibling)
	if err != nil || s.cfg.CallWallet == nil {
		return none, refuse(wallet.CodeInvalid, "this shard cannot call wallet %.64q", sibling)
	}
	res := &edgereelv1.ExchangeLimitsResponse{}
	err = s.cfg.CallWallet(ctx, id, Call{
		Principal: &edgereelv1.Principal{Operator: call.Principal.GetOperator()},
		Request:   &edgereelv1.ExchangeLimitsRequest{Wallet: sibling, Limits: own.Encode()},
	}, res)
	switch {
	case err == nil:
		return wallet.DecodeSharedLimits(res.GetLimits())
	case api.DetailOf(err).GetCode() == string(wallet.CodeUnknownWallet):
		return none, nil
	}
	return none, &wallet.Refusal{
		Effect: wallet.NotAppliedRetryable, Code: "unavailable",
		Detail: "the shard of another wallet of the player did not respond (" + api.DetailOf(err).GetCode() + ")",
	}
}

func (s *Service) exchangeLimits(ctx context.Context, call *Call, req *edgereelv1.ExchangeLimitsRequest) (proto.Message, error) {
	id, idErr := wallet.ParseID(req.GetWallet())
	theirs, err := wallet.DecodeSharedLimits(req.GetLimits())
	if err := errors.Join(idErr, err); err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	if err := s.syncLimits(ctx, call, &wallet.SyncLimits{Wallet: id, Siblings: []wallet.SharedLimits{theirs}}); err != nil {
		return nil, err
	}
	own, _ := s.sharedLimits(id)
	return &edgereelv1.ExchangeLimitsResponse{Limits: own.Encode()}, nil
}

func (s *Service) syncLimits(ctx context.Context, call *Call, op *wallet.SyncLimits) error {
	op.Actor = s.cfg.Node
	_, err := s.commitOwn(ctx, call, op.Wallet, op)
	return err
}

var errSiblingsNotAsked = notReady(errors.New("the player's other wallets have not been read"))

// askSiblings updates a wallet before it opens a session. The error matters only if
// Shard.NeedsSiblings is true by then.
func (s *Service) askSiblings(ctx context.Context, call *Call, id wallet.ID) (err error) {
	if call.UnlessDecided != "" {
		return nil // the call opens no session
	}
	_, siblings := s.sharedLimits(id)
	if len(siblings) == 0 {
		return errSiblingsNotAsked
	}
	timeout := optionalSiblingTimeout
	if s.cfg.FarthestRTT != nil { // the call and the sibling's commit take a round trip each
		timeout = min(max(timeout, 3*s.cfg.FarthestRTT()), siblingTimeout)
	}
	s.cfg.Group.View(func(sh *wallet.Shard) {
		if err = call.own(sh, id); sh.NeedsSiblings(id) {
			timeout = siblingTimeout
		}
	})
	if err != nil || call.ended {
		return errSiblingsNotAsked
	}
	return s.shareLimits(ctx, call, id, siblings, timeout)
}
