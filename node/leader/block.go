package leader

import (
	"context"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// order gives an operation what an operator ordered about a player.
func order(call *Call, o *edgereelv1.PlayerOrder) *wallet.Block {
	b := &wallet.Block{Meta: meta(call, o.GetReason()), Key: o.GetKey(), Person: o.GetPerson(), Number: o.GetNumber()}
	for bit, set := range map[wallet.Blocked]bool{
		wallet.BlockedPlay: o.GetPlay(), wallet.BlockedDeposit: o.GetDeposits(), wallet.BlockedWithdraw: o.GetWithdrawals(),
	} {
		if set {
			b.Blocked |= bit
		}
	}
	return b
}

// findPlayer lists the wallets that this shard's directory gave to a player, in all
// currencies. An order about the player is committed first: who asks for a new wallet then
// meets it, so the list has all there will be.
func (s *Service) findPlayer(ctx context.Context, call *Call, req *edgereelv1.FindPlayerRequest) (proto.Message, error) {
	operator := call.Principal.GetOperator()
	var op wallet.Op = &wallet.Read{}
	person := wallet.Hash(s.cfg.Directory.Lookup(operator, req.GetPlayer(), ""))
	if req.GetOrder() != nil {
		b := order(call, req.GetOrder())
		b.Lookup, op = person, b
	}
	noted, err := s.commit(ctx, call, wallet.ID(person[:16]), undecided, func() (wallet.Op, error) { return op, nil })
	if err != nil && (req.GetOrder() != nil || !isCode(err, wallet.CodeUnknownWallet)) { // a read of no wallet is refused, in its place
		return nil, err
	}
	res := &edgereelv1.FindPlayerResponse{Slot: uint32(person[0])}
	if req.GetOrder() != nil {
		res.Number = wallet.OrderNumber(noted.Epoch, noted.Seq)
	}
	s.cfg.Group.View(func(sh *wallet.Shard) {
		for _, currency := range wallet.CurrencyCodes() {
			if id, ok := sh.Claimed(wallet.Hash(s.cfg.Directory.Lookup(operator, req.GetPlayer(), currency))); ok {
				res.Wallets, res.Currencies = append(res.Wallets, id.String()), append(res.Currencies, currency)
			}
		}
	})
	return res, nil
}

// blockWallet carries an order out in one wallet and ends the sessions that can end.
func (s *Service) blockWallet(ctx context.Context, call *Call, req *edgereelv1.BlockWalletRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	op := order(call, req.GetOrder())
	op.Wallet = id
	if _, err := s.commit(ctx, call, id, func(sh *wallet.Shard) (*wallet.Result, error) { return nil, call.own(sh, id) },
		func() (wallet.Op, error) { return op, nil }); err != nil {
		return nil, err
	}
	ended, err := s.endSessions(ctx, call, id, 0)
	if err != nil {
		return nil, err
	}
	res, err := s.read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, err
	}
	block, err := s.playerBlock(ctx, res.View)
	return &edgereelv1.BlockedWallet{Wallet: WalletMessage(res.View), Position: s.position(res), Block: block, SessionsEnded: ended}, err
}

// endSessions closes a blocked player's sessions without an open round, as he would: their
// seeds are revealed. So is that of the session in which a round was played in his place, 0
// for none.
func (s *Service) endSessions(ctx context.Context, call *Call, id wallet.ID, played uint64) (ended uint32, err error) {
	var v wallet.View
	s.cfg.Group.View(func(sh *wallet.Shard) { v, _ = sh.View(id) })
	for _, ses := range v.Sessions {
		if ses.Round != nil || v.Blocked&wallet.BlockedPlay == 0 && ses.Session != played {
			continue
		}
		_, err := s.closeSession(ctx, call, &edgereelv1.CloseSessionRequest{Wallet: id.String(), Session: ref(id, ses.Session)})
		if err != nil {
			return ended, err
		}
		ended++
	}
	return ended, nil
}

// playerBlock tells what a player is kept from, and who said so; nil for nothing.
func (s *Service) playerBlock(ctx context.Context, v *wallet.View) (*edgereelv1.PlayerBlock, error) {
	if v.Blocked == 0 {
		return nil, nil //nolint:nilnil // most players are not blocked
	}
	line, err := s.line(ctx, v.Wallet, v.BlockedSeq)
	if err != nil {
		return nil, err
	}
	return &edgereelv1.PlayerBlock{
		Play: v.Blocked&wallet.BlockedPlay != 0, Deposits: v.Blocked&wallet.BlockedDeposit != 0, Withdrawals: v.Blocked&wallet.BlockedWithdraw != 0,
		Reason: line.GetReason(), Person: line.GetPerson(), TimeMs: line.GetTimeMs(),
	}, nil
}

// confirmClocks has the shard believe the voters' clocks after a jump.
func (s *Service) confirmClocks(ctx context.Context, _ *Call, req *edgereelv1.ConfirmClocksRequest) (proto.Message, error) {
	if s.cfg.ConfirmClocks == nil {
		return nil, refuse("unknown_procedure", "this shard takes no word about clocks")
	}
	res, err := s.cfg.ConfirmClocks(ctx, req.GetReason())
	if err != nil {
		return nil, err
	}
	return &edgereelv1.ConfirmClocksResponse{Positions: []*edgereelv1.Position{s.position(&res)}}, nil
}
