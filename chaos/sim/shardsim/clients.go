package shardsim

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// cashier makes deposits, withdrawals and reversals on one wallet, with its own
// idempotency keys.
type cashier struct {
	*client
	seat seat
	hot  bool
	name string
	keys int
	paid []string
	past []request
}

func (k *cashier) run() {
	share := 2.0
	if k.hot {
		share = 0.5
	}
	for k.think(share) {
		k.keys++
		key := fmt.Sprintf("%s-%d", k.name, k.keys)
		switch dice := k.rng.IntN(20); {
		case dice < 8:
			k.paid = append(k.paid, key)
			k.pay(k.cash(k.seat, history.KindDeposit, key, 1+k.rng.Int64N(400)))
		case dice < 15 || len(k.paid) == 0:
			k.pay(k.cash(k.seat, history.KindWithdraw, key, 1+k.rng.Int64N(400)))
		case dice < 17 && len(k.past) > 0:
			// Retry an old payment, which must return its original result.
			k.decide(k.seat, k.past[k.rng.IntN(len(k.past))], patience)
		default:
			k.reverse(key)
		}
	}
}

// keptPayments is how many past payments a cashier keeps for retries.
const keptPayments = 30

func (k *cashier) pay(q request) {
	if r := k.decide(k.seat, q, patience); r.Effect != history.Applied {
		return
	}
	if k.past = append(k.past, q); len(k.past) > keptPayments {
		k.past = k.past[1:]
	}
}

// reverse reverses the last deposit, or a deposit that has not been sent yet. In the
// second case, the ledger must remember the reversal and reject the deposit when it
// arrives.
func (k *cashier) reverse(key string) {
	original := k.paid[len(k.paid)-1]
	k.paid = k.paid[:len(k.paid)-1]
	late := k.rng.IntN(3) == 0
	if late {
		original = key + "-late"
	}
	r := k.decide(k.seat, request{kind: history.KindReverse, key: key, task: k.task(k.seat, &wallet.Reverse{
		Operator: operator, Wallet: k.seat.id, TransactionID: key, Original: original,
	}, key)}, patience)
	if late && r.Effect == history.Applied {
		r = k.decide(k.seat, k.cash(k.seat, history.KindDeposit, original, 77), patience)
		if r.Effect == history.Applied {
			k.w.violation("%s was reversed before it arrived and is applied", original)
		}
	}
}

// cash builds a deposit or withdrawal request.
func (cl *client) cash(s seat, kind, key string, amount int64) request {
	body := wallet.Cash{Operator: operator, Wallet: s.id, TransactionID: key, AmountMinor: amount, Currency: s.currency}
	q := request{kind: kind, key: key, amount: amount}
	if kind == history.KindDeposit {
		q.task = cl.task(s, &wallet.Deposit{Cash: body}, key)
	} else {
		q.task = cl.task(s, &wallet.Withdraw{Cash: body}, key)
	}
	return q
}

// task returns the task that proposes op. With Break.Forgets, each evaluation uses a
// new idempotency key.
func (cl *client) task(s seat, op wallet.Op, key string) consensus.Task {
	if !cl.w.c.cfg.Break.Forgets {
		return consensus.Propose(s.id, op)
	}
	return consensus.Task{Wallet: s.id, Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
		return cl.w.c.cfg.Break.forget(op, key), nil, nil
	}}
}

// reader reads random wallets.
type reader struct{ *client }

func (r *reader) run() {
	for r.think(3) {
		s := r.w.seats[r.rng.IntN(len(r.w.seats))]
		r.decide(s, request{kind: history.KindRead, task: consensus.Propose(s.id, &wallet.Read{Wallet: s.id})}, patience)
	}
}

// player plays sessions on one wallet, one step at a time. A step with an unknown
// outcome is retried before the next step.
type player struct {
	*client
	seat    seat
	game    string
	keys    int
	opening string // idempotency key of the pending request to open a session
	session uint64
	step    uint64
	open    bool // whether a round is open
	// mode and stake stay fixed across retries of the current step.
	mode            string
	stake           int64
	grantID         string
	staleEvaluation *staleEvaluation
}

func (p *player) run() {
	for p.think(1) {
		switch {
		case p.session == 0:
			p.enter()
		case !p.open && p.step > 1 && p.rng.IntN(40) == 0:
			p.leave()
		default:
			p.play()
		}
	}
}

func (p *player) enter() {
	if p.opening == "" {
		p.keys++
		p.opening = fmt.Sprintf("s-%d", p.keys)
	}
	id, key, game := p.seat.id, p.opening, p.game
	r := p.decide(p.seat, request{kind: history.KindOpenSession, key: key, task: consensus.Task{
		Wallet: id, Prepare: func(_ context.Context, view func(func(*wallet.Shard))) (op wallet.Op, repeat *wallet.Result, err error) {
			view(func(s *wallet.Shard) {
				var basis wallet.SessionBasis
				if basis, repeat, err = s.PrepareSession(id, key, game); repeat == nil && err == nil {
					op = &wallet.OpenSession{
						Wallet: id, Key: key, Game: game, Session: basis.Session, Epoch: basis.Epoch, Algorithm: 1,
						Commitment: wallet.SeedCommitment(seedOf(id, basis.Session, basis.Epoch)), Sealed: []byte{1}, KeyID: "k",
					}
				}
			})
			return op, repeat, err
		},
	}}, patience)
	if r.Effect != history.Applied {
		if r.Effect == history.NotApplied {
			p.w.violation("session %s of %s was refused: %s", key, id, r.Code)
			p.opening = ""
		}
		return
	}
	ref, err := wallet.ParseRef(r.Session)
	if err != nil {
		p.w.violation("session %s of %s: %v", key, id, err)
		return
	}
	p.session, p.step, p.open, p.opening, p.staleEvaluation = ref.Number, 1, false, "", &staleEvaluation{}
}

func (p *player) leave() {
	id, number := p.seat.id, p.session
	ref := wallet.Ref{Wallet: id, Number: number}.String()
	closing := request{kind: history.KindCloseSession, key: ref, session: ref, task: closeTask(id, number)}
	r := p.decide(p.seat, closing, patience)
	if r.Effect != history.NotAppliedRetryable {
		// If the outcome is unknown, the session may still be open and would block a
		// new session of the same game. Retry until the outcome is known.
		for r.Effect == history.Unknown && p.think(1) {
			r = p.decide(p.seat, closing, patience)
		}
		p.session = 0
	}
}

func closeTask(id wallet.ID, number uint64) consensus.Task {
	return consensus.Task{Wallet: id, Prepare: func(_ context.Context, view func(func(*wallet.Shard))) (op wallet.Op, repeat *wallet.Result, err error) {
		view(func(s *wallet.Shard) {
			if _, repeat, err = s.PrepareClose(id, number); repeat == nil && err == nil {
				op = &wallet.CloseSession{Wallet: id, Session: number, Seed: seedOf(id, number, s.Head().Epoch)}
			}
		})
		return op, repeat, err
	}}
}

func (p *player) play() {
	q := wallet.PlayRequest{Wallet: p.seat.id, Session: p.session, Step: p.step}
	if !p.open {
		if p.stake == 0 {
			p.mode, p.stake = modeBase, 4+p.rng.Int64N(16)
			if p.rng.IntN(3) == 0 {
				p.mode = modeAnte
			}
		}
		q.Mode, q.StakeMinor, q.GrantID = p.mode, p.stake, p.grantID
	}
	p.staleEvaluation.due.Store(p.rng.IntN(8) == 0)
	ref := wallet.Ref{Wallet: p.seat.id, Number: p.session}.String()
	r := p.decide(p.seat, request{
		kind: history.KindPlay, key: fmt.Sprintf("%s/%d", ref, p.step), stake: q.StakeMinor, session: ref, step: p.step, task: p.w.c.play(q, p.staleEvaluation),
	}, patience)
	if r.Effect == history.Applied {
		p.step, p.open = p.step+1, r.RoundOpen
	}
	if r.Effect == history.Applied || r.Effect == history.NotApplied {
		p.stake = 0
	}
}

// play returns a task that evaluates a step, as the real leader service does.
func (c *Cluster) play(q wallet.PlayRequest, staleEvaluation *staleEvaluation) consensus.Task {
	return consensus.Task{Wallet: q.Wallet, Prepare: func(_ context.Context, view func(func(*wallet.Shard))) (op wallet.Op, repeat *wallet.Result, err error) {
		view(func(s *wallet.Shard) {
			var ev wallet.Evaluation
			if ev, repeat, err = s.PreparePlay(q); repeat != nil || err != nil {
				return
			}
			basis := staleEvaluation.basis(ev.Basis)
			drawn := basis
			drawn.Nonce = c.cfg.Break.nonce(basis.Nonce)
			step := draw(q.Wallet, q.Session, drawn)
			played := &wallet.Play{PlayRequest: q, Basis: basis, WinMinor: min(step.win, ev.MaxWinMinor), Closed: step.closed, DrawsDigest: step.digest, Draws: 1}
			if s.Head().Version >= wallet.Version {
				played.RequestID = q.Step % 3 // some steps have none
				step.scale(played, &ev)
			}
			played.Actor = q.Person
			if !step.closed {
				played.NextActions, played.State = 1, step.digest[:8]
			}
			op = played
		})
		return op, repeat, err
	}}
}

// step is the outcome of a simulated game step.
type step struct {
	win    int64
	closed bool
	digest wallet.Hash
}

// scale gives most builds a unit stake, and their wins a fraction of a minor unit.
func (s *step) scale(played *wallet.Play, ev *wallet.Evaluation) {
	units := [...]int64{0, 100, 88, 243}
	if played.UnitStake = units[int(ev.Digest[1])%len(units)]; played.UnitStake == 0 {
		return
	}
	if played.WinMinor+1 >= ev.MaxWinMinor {
		played.WinMinor = 0
		return
	}
	played.WinFraction = int64(s.digest[2]) % played.UnitStake * (wallet.FractionsPerMinor / played.UnitStake)
}

// draw stands in for a game module. It derives a game step's outcome from a hash of
// the wallet ID, module digest, session number, round number and nonce.
func draw(id wallet.ID, session uint64, at wallet.Basis) step {
	b := append(id[:len(id):len(id)], at.Digest[:]...)
	for _, part := range []uint64{session, at.Round, at.Nonce} {
		b = binary.BigEndian.AppendUint64(b, part)
	}
	digest := sha256.Sum256(b)
	return step{win: int64(digest[0] % 21), closed: digest[1]%4 > 0, digest: digest}
}

// seedOf derives a session's server seed from the arguments. A real leader would draw
// a random seed and store it encrypted.
func seedOf(id wallet.ID, session uint64, epoch uint32) [32]byte {
	return sha256.Sum256(fmt.Appendf(nil, "%s/%d/%d", id, session, epoch))
}
