package leader

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// order converts an operator's block or unblock order to a ledger operation.
func (s *Service) order(call *Call, o *edgereelv1.PlayerOrder) *wallet.Block {
	b := &wallet.Block{Meta: meta(call, o.GetReason()), Key: o.GetKey(), Person: call.person(o.GetPerson()), Number: o.GetNumber()}
	b.Blocked = blockedActions(o.GetPlay(), o.GetDeposits(), o.GetWithdrawals())
	if c := o.GetChange(); c != nil {
		b.Change = &wallet.BlockChange{ID: c.GetBlockId(), UntilMS: c.GetUntilMs(), SelfExclusion: c.GetSelfExclusion()}
	}
	if o.GetCopy() != nil {
		b.Copy, b.Requests = new(blockRecords(o.GetCopy())), o.GetCopy().GetRequests()
		s.cfg.Group.View(func(sh *wallet.Shard) { b.FitVersion(sh.Head().Version) })
	}
	return b
}

func blockedActions(play, deposits, withdrawals bool) (all wallet.Blocked) {
	for bit, set := range map[wallet.Blocked]bool{wallet.BlockedPlay: play, wallet.BlockedDeposit: deposits, wallet.BlockedWithdraw: withdrawals} {
		if set {
			all |= bit
		}
	}
	return all
}

// directoryBlocks returns a player's block state, and the origin of its legacy block.
func (s *Service) directoryBlocks(ctx context.Context, person wallet.Hash) (state wallet.BlockState, legacy wallet.BlockOrigin, err error) {
	s.cfg.Group.View(func(sh *wallet.Shard) { state, err = sh.PlayerBlock(person) })
	if state.Blocked != 0 {
		// An unreadable journal costs only the reason, and must not prevent a new block.
		line, _ := s.trailOf(ctx, wallet.ID(person[:16])).line(state.Seq)
		legacy = originOf(line)
	}
	return state, legacy, err
}

func originOf(line *edgereelv1.StatementLine) wallet.BlockOrigin {
	return wallet.BlockOrigin{Reason: line.GetReason(), Person: line.GetPerson(), TimeMS: line.GetTimeMs()}
}

// findPlayer looks up a player's wallets, one per currency, in this shard's player
// directory. If the request also blocks or unblocks the player, findPlayer commits
// that change first.
//
// This order ensures that a block reaches every wallet. Wallets assigned before the
// commit are returned for the caller to block, and later wallets inherit the block.
func (s *Service) findPlayer(ctx context.Context, call *Call, req *edgereelv1.FindPlayerRequest) (proto.Message, error) {
	var op wallet.Op = &wallet.Read{}
	decide := undecided
	person := wallet.Hash(s.cfg.Directory.Lookup(call.Principal.GetOperator(), req.GetPlayer(), ""))
	asked := cmp.Or(req.GetUnite(), req.GetOrder())
	if asked != nil {
		b := s.order(call, asked)
		b.Lookup, op = person, b
		decide = func(sh *wallet.Shard) (_ *wallet.Result, err error) {
			if req.GetUnite() != nil {
				return nil, unite(sh, b, asked)
			}
			if b.Copy == nil && b.Number == 0 {
				err = s.checkArea(sh, call.Principal.GetOperator(), person)
			}
			if err == nil && b.Copy == nil && req.GetOrder().GetUnsigned() {
				err = checkUnsigned(sh, b)
			}
			return nil, err
		}
		if b.Change != nil && b.Copy == nil {
			var err error
			if _, b.Change.Legacy, err = s.directoryBlocks(ctx, person); err != nil {
				return nil, err
			}
		}
	}
	noted, err := s.commitKeyed(ctx, call, wallet.ID(person[:16]), op, decide, func() (wallet.Op, error) { return op, nil })
	// An order that changes nothing repeats the one in force, whose record may be pruned.
	repeated := journal.IsPruned(err)
	if err != nil && !repeated && (asked != nil || !isCode(err, wallet.CodeUnknownWallet)) { // the empty read is only a barrier, and always fails with this code
		return nil, err
	}
	res, err := s.playerEntries(ctx, call, req.GetPlayer())
	if err == nil && req.GetOrder() != nil {
		if res.Number = wallet.OrderNumber(noted.Epoch, noted.Seq); repeated {
			res.Number = res.GetBlocksNumber()
		}
	}
	return res, err
}

// unite makes b a copy of the shard's own records, with those of another copy if that has a higher
// number. It runs in the proposer, so that it overwrites no concurrent block or unblock.
func unite(sh *wallet.Shard, b *wallet.Block, other *edgereelv1.PlayerOrder) error {
	own, err := sh.PlayerBlock(b.Lookup)
	list := own.All(wallet.BlockOrigin{Reason: b.Reason, Person: b.Person})
	if b.Number = own.Number; other.GetNumber() > own.Number {
		added := slices.DeleteFunc(blockRecords(other.GetCopy()), func(r wallet.BlockRecord) bool { return slices.Contains(list, r) })
		list, b.Number = slices.Concat(added, list), other.GetNumber()+1
	}
	b.Copy, b.Blocked, b.Requests = &list, list.Blocked(sh.ClockMS()), own.Requests
	return err
}

// checkUnsigned runs in the proposer, which takes a player's orders one at a time. A check in the
// gateway would miss a freeze that is committed just after it.
func checkUnsigned(sh *wallet.Shard, order *wallet.Block) error {
	touches, err := sh.TouchesFreeze(order)
	if touches {
		return refuse("signature_missing", "lifting or weakening a money freeze needs a signature")
	}
	return err
}

// playerEntries returns what this replica's directory holds about a player.
func (s *Service) playerEntries(ctx context.Context, call *Call, player string) (*edgereelv1.FindPlayerResponse, error) {
	operator := call.Principal.GetOperator()
	person := wallet.Hash(s.cfg.Directory.Lookup(operator, player, ""))
	res := &edgereelv1.FindPlayerResponse{Slot: uint32(person[0])}
	state, legacy, err := s.directoryBlocks(ctx, person)
	if err != nil {
		return nil, err
	}
	s.cfg.Group.View(func(sh *wallet.Shard) {
		res.Blocks, res.BlocksNumber = blockMessages(state.All(legacy), sh.ClockMS()), state.Number
		res.Blocks.Requests = state.Requests
		res.IndependentBlocks = true // a gateway of v0.8.0 refuses self-exclusions without it
		for _, currency := range sh.CurrencyCodesOf(operator) {
			if id, ok := sh.Claimed(wallet.Hash(s.cfg.Directory.Lookup(operator, player, currency))); ok {
				res.Wallets, res.Currencies = append(res.Wallets, id.String()), append(res.Currencies, currency)
			}
		}
	})
	return res, nil
}

// blockWallet blocks or unblocks one wallet. If the player is blocked, it also closes
// their sessions that have no open round.
func (s *Service) blockWallet(ctx context.Context, call *Call, req *edgereelv1.BlockWalletRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	op := s.order(call, req.GetOrder())
	op.Wallet = id
	if _, err := s.commitOwn(ctx, call, id, op); err != nil && !journal.IsPruned(err) { // only a repeated order reads its record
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
	blocked := &edgereelv1.BlockWalletResponse{Wallet: WalletMessage(res.View), Position: s.position(res), Block: block, SessionsEnded: ended}
	s.cfg.Group.View(func(sh *wallet.Shard) {
		if own, _ := sh.WalletBlock(id); own.Number > op.Number {
			records := own.All(wallet.BlockOrigin{Reason: block.GetReason(), Person: block.GetPerson(), TimeMS: block.GetTimeMs()})
			blocked.Newer = &edgereelv1.FindPlayerResponse{Blocks: blockMessages(records, sh.ClockMS()), BlocksNumber: own.Number}
		}
	})
	return blocked, err
}

// endSessions closes a blocked player's sessions, which reveals their server seeds. It
// skips sessions that have an open round.
//
// The played argument is 0 or the number of a session whose round the server just
// finished on the player's behalf. That session is closed even if the player is not
// blocked.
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

// playerBlock returns the wallet's current block and who ordered it, or nil if there
// is none. Without the journal record, it omits the person, reason and time.
func (s *Service) playerBlock(ctx context.Context, v *wallet.View) (*edgereelv1.PlayerBlock, error) {
	if v.Blocked == 0 {
		return nil, nil //nolint:nilnil // most players are not blocked
	}
	origin := v.Strictest
	if origin == (wallet.BlockOrigin{}) {
		line, err := s.trailOf(ctx, v.Wallet).line(v.BlockedSeq)
		if refusal, ok := errors.AsType[*wallet.Refusal](err); err != nil && !isGap(err) && (!ok || refusal.Code != codeWrittenOff) {
			return nil, err
		}
		origin = originOf(line)
	}
	return &edgereelv1.PlayerBlock{
		Play: v.Blocked&wallet.BlockedPlay != 0, Deposits: v.Blocked&wallet.BlockedDeposit != 0, Withdrawals: v.Blocked&wallet.BlockedWithdraw != 0,
		Reason: origin.Reason, Person: origin.Person, TimeMs: origin.TimeMS,
	}, nil
}

// confirmClocks makes the shard adopt the current time of its voters' clocks, however
// far they have jumped.
func (s *Service) confirmClocks(ctx context.Context, call *Call, req *edgereelv1.ConfirmClocksRequest) (proto.Message, error) {
	if s.cfg.ConfirmClocks == nil {
		return nil, refuse("unknown_procedure", "this shard does not support confirming clocks")
	}
	res, err := s.cfg.ConfirmClocks(ctx, meta(call, req.GetReason()))
	if err != nil {
		return nil, err
	}
	return &edgereelv1.ConfirmClocksResponse{Positions: []*edgereelv1.Position{s.position(&res)}}, nil
}
