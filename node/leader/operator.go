package leader

import (
	"context"
	"fmt"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/wallet"
)

func (s *Service) operatorGetWallet(ctx context.Context, call *Call, req *edgereelv1.OperatorGetWalletRequest) (proto.Message, error) {
	res, err := s.read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, err
	}
	var check *edgereelv1.PlayCheck
	var debt *edgereelv1.CasinoDebt
	if req.GetCheckPlay() {
		box := s.outboxOf(res.View.Wallet)
		check = s.checkPlay(ctx, res.View, &box)
		if res.View.Seamless {
			debt = s.casinoDebt(ctx, &box)
		}
	}
	block, err := s.playerBlock(ctx, res.View)
	return &edgereelv1.OperatorGetWalletResponse{
		Wallet: WalletMessage(res.View), Position: s.position(res), Block: block, TokenGeneration: res.View.Tokens, PlayCheck: check,
		CasinoDebt: debt,
	}, err
}

// claim assigns a wallet ID to a player, or returns the ID that was assigned first. It
// runs on the shard that holds the player's directory entry, which is chosen by a
// keyed digest of the player's identity. An existing wallet is returned even if
// checkPlayer would now reject the player's name.
func (s *Service) claim(ctx context.Context, call *Call, req *edgereelv1.ClaimRequest) (proto.Message, error) {
	var candidate wallet.ID
	if req.GetCandidate() != "" {
		var err error
		if candidate, err = wallet.ParseID(req.GetCandidate()); err != nil {
			return nil, refuse(wallet.CodeInvalid, "%v", err)
		}
	}
	operator := call.Principal.GetOperator()
	lookup := wallet.Hash(s.cfg.Directory.Lookup(operator, req.GetPlayer(), req.GetCurrency()))
	res, err := s.commit(ctx, call, wallet.ID(lookup[:16]), func(sh *wallet.Shard) (*wallet.Result, error) {
		// A request without a candidate wallet ID only looks the player up, so an operator without
		// an area may send it to the wrong shard. The response names the slot of the player's
		// directory entry, which lets the caller find the right shard.
		check := s.checkClaim
		if candidate.IsZero() {
			check = s.checkArea
		}
		if err := check(sh, operator, lookup); err != nil {
			return nil, err
		}
		if held, ok := sh.Claimed(lookup); ok || candidate.IsZero() {
			return &wallet.Result{Effect: wallet.Applied, Wallet: held, Repeat: true}, nil
		}
		return nil, nil
	}, func() (wallet.Op, error) {
		if err := checkPlayer(req.GetPlayer()); err != nil {
			return nil, err
		}
		identity, wrapped, err := s.cfg.Directory.SealIdentity(candidate, req.GetPlayer())
		if err != nil {
			return nil, notReady(err)
		}
		return &wallet.Claim{
			Meta: meta(call, ""), Operator: operator, Currency: req.GetCurrency(), Wallet: candidate, Lookup: lookup,
			Identity: identity, WrappedKey: wrapped, Person: wallet.Hash(s.cfg.Directory.Lookup(operator, req.GetPlayer(), "")),
		}, nil
	})
	if err != nil {
		return nil, err
	}
	answer := &edgereelv1.ClaimResponse{Slot: uint32(wallet.ID(lookup[:16]).Slot())}
	if !res.Wallet.IsZero() {
		answer.Wallet = res.Wallet.String()
	}
	return answer, nil
}

// checkSlot returns an error unless the ID belongs to this shard. Without the check, a
// misrouted call could create an empty duplicate of a wallet or player directory
// entry.
//
// The router already rejects calls from a node with a different shard list. However,
// it cannot detect misrouting by a node that runs v0.1.0 or hashes player IDs with a
// different key (PROTOCOL 1).
func (s *Service) checkSlot(owns func(slot int) bool, id wallet.ID) error {
	if owns == nil {
		owns = s.cfg.Owns
	}
	if owns == nil || owns(id.Slot()) {
		return nil
	}
	return &wallet.Refusal{
		Effect: wallet.NotAppliedRetryable, Code: "not_here",
		Detail: fmt.Sprintf("the node that was asked and node %s differ in shards or keys.directory of their node.yaml", s.cfg.Node),
	}
}

// checkPlayer rejects a player name that could be mistaken for another. For example,
// "carl" and " carl" would otherwise be two players, with a wallet each.
func checkPlayer(name string) error {
	if strings.TrimSpace(name) != name || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return refuse(wallet.CodeInvalid, "the player %q has leading or trailing whitespace, or a non-printable character", name)
	}
	return nil
}

// openClaimed opens a wallet whose ID the player directory has already assigned, and
// returns the wallet's state. It runs on the shard that owns the ID.
func (s *Service) openClaimed(ctx context.Context, call *Call, req *edgereelv1.OpenClaimedRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	if err := s.checkSlot(s.cfg.Owns, id); err != nil {
		return nil, err
	}
	op := &wallet.OpenWallet{Meta: meta(call, ""), Operator: call.Principal.GetOperator(), Currency: req.GetCurrency(), Wallet: id}
	keepsEntry := false
	_, err = s.commit(ctx, call, id, func(sh *wallet.Shard) (*wallet.Result, error) {
		_, exists := sh.WalletBlock(id)
		keepsEntry = !exists && req.GetPlayer() != "" && sh.Head().Version >= wallet.VersionOf(&wallet.OpenWallet{Entry: &wallet.EntryCopy{}})
		return nil, nil
	}, func() (wallet.Op, error) {
		if keepsEntry {
			identity, wrapped, err := s.cfg.Directory.SealIdentity(id, req.GetPlayer())
			if err != nil {
				return nil, notReady(err)
			}
			op.Entry = &wallet.EntryCopy{Lookup: s.cfg.Directory.Lookup(op.Operator, req.GetPlayer(), op.Currency), Identity: identity, WrappedKey: wrapped}
		}
		return op, nil
	})
	if err != nil {
		return nil, err
	}
	res, err := s.read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, err
	}
	return &edgereelv1.OpenWalletResponse{Wallet: WalletMessage(res.View), Position: s.position(res)}, nil
}

func (s *Service) deposit(ctx context.Context, call *Call, req *edgereelv1.DepositRequest) (proto.Message, error) {
	return s.cash(ctx, call, req.GetWallet(), func(id wallet.ID) wallet.Op {
		return &wallet.Deposit{Cash: wallet.Cash{
			Meta: meta(call, req.GetReason()), Operator: call.Principal.GetOperator(), Wallet: id,
			TransactionID: req.GetTransactionId(), AmountMinor: req.GetAmountMinor(), Currency: req.GetCurrency(),
		}}
	})
}

func (s *Service) withdraw(ctx context.Context, call *Call, req *edgereelv1.WithdrawRequest) (proto.Message, error) {
	return s.cash(ctx, call, req.GetWallet(), func(id wallet.ID) wallet.Op {
		return &wallet.Withdraw{Cash: wallet.Cash{
			Meta: meta(call, req.GetReason()), Operator: call.Principal.GetOperator(), Wallet: id,
			TransactionID: req.GetTransactionId(), AmountMinor: req.GetAmountMinor(), Currency: req.GetCurrency(),
		}}
	})
}

func (s *Service) reverse(ctx context.Context, call *Call, req *edgereelv1.ReverseRequest) (proto.Message, error) {
	return s.cash(ctx, call, req.GetWallet(), func(id wallet.ID) wallet.Op {
		return &wallet.Reverse{
			Meta: meta(call, req.GetReason()), Operator: call.Principal.GetOperator(), Wallet: id,
			TransactionID: req.GetTransactionId(), Original: req.GetOriginalTransactionId(),
		}
	})
}

func (s *Service) chargeback(ctx context.Context, call *Call, req *edgereelv1.ChargebackRequest) (proto.Message, error) {
	return s.cash(ctx, call, req.GetWallet(), func(id wallet.ID) wallet.Op {
		return &wallet.Chargeback{Original: req.GetOriginalTransactionId(), Cash: wallet.Cash{
			Meta: meta(call, req.GetReason()), Operator: call.Principal.GetOperator(), Wallet: id,
			TransactionID: req.GetTransactionId(), AmountMinor: req.GetAmountMinor(), Currency: req.GetCurrency(),
		}}
	})
}

// cash commits a payment.
func (s *Service) cash(ctx context.Context, call *Call, text string, build func(wallet.ID) wallet.Op) (proto.Message, error) {
	id, err := wallet.ParseID(text)
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	op := build(id)
	var undone *wallet.UndonePayment
	res, err := s.commitKeyed(ctx, call, id, op, func(sh *wallet.Shard) (*wallet.Result, error) {
		undone = sh.Rebooks(op)
		return s.decidedCash(sh, call, op)
	}, func() (wallet.Op, error) { return op, s.setApprover(call, op, undone) })
	if err != nil {
		return nil, err
	}
	answer := &edgereelv1.CashResponse{
		BalanceMinor: res.BalanceMinor, Position: s.position(&res), Tombstone: res.Tombstone, ShortfallMinor: res.ShortfallMinor,
		DebtMinor: res.DebtMinor, Repeat: res.Repeat,
	}
	if res.Repeat {
		s.cfg.Group.View(func(sh *wallet.Shard) {
			if v, ok := sh.View(id); ok {
				answer.BalanceNowMinor = &v.BalanceMinor
			}
		})
	}
	return answer, nil
}

// setGame switches a game of this shard on or off.
func (s *Service) setGame(ctx context.Context, call *Call, req *edgereelv1.SetGameRequest) (proto.Message, error) {
	var entry *wallet.Catalogue
	res, err := s.commitShardWide(ctx, call, func(sh *wallet.Shard) (*wallet.Result, error) {
		for _, g := range sh.Games() {
			if g.Game == req.GetGame() {
				entry = &g
				return nil, checkSeenStops(sh, req)
			}
		}
		return nil, refuse(wallet.CodeUnknownGame, "no game %q", req.GetGame())
	}, func() (wallet.Op, error) {
		entry.Meta, entry.Enabled = meta(call, req.GetReason()), req.GetEnabled()
		return entry, nil
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.SetGameResponse{Positions: []*edgereelv1.Position{s.position(&res)}}, nil
}

// setOperator changes an operator's profile in this shard.
func (s *Service) setOperator(ctx context.Context, call *Call, req *edgereelv1.SetOperatorRequest) (proto.Message, error) {
	var profile wallet.Operator
	res, err := s.commitShardWide(ctx, call, func(sh *wallet.Shard) (*wallet.Result, error) {
		held, ok := sh.OperatorProfile(req.GetOperator())
		if !ok {
			return nil, refuse(wallet.CodeUnknownOperator, "operator %q is not set up", req.GetOperator())
		}
		profile = held
		return nil, nil
	}, func() (wallet.Op, error) {
		profile.Meta = meta(call, req.GetReason())
		if req.Jurisdiction != nil {
			if err := brands.CheckJurisdiction(&profile, req.GetJurisdiction()); err != nil {
				return nil, refuse(wallet.CodeInvalid, "%v", err)
			}
			profile.Jurisdiction = req.GetJurisdiction()
		}
		if req.MinCycleMs != nil {
			profile.MinCycleMS = req.GetMinCycleMs()
		}
		if req.SecondApprover != nil {
			profile.SecondApprover = req.GetSecondApprover()
		}
		return &profile, nil
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.SetOperatorResponse{Positions: []*edgereelv1.Position{s.position(&res)}}, nil
}
