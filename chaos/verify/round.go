package verify

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

// ErrNoRound means that none of the journals that were read contains the round.
var ErrNoRound = errors.New("no such round")

// ErrShardUnread means that the round may be in a shard of which no replica responded.
var ErrShardUnread = errors.New("the search is incomplete")

// Round extracts a game round from the journals, in a form that can be replayed
// offline. It reads each shard from the most advanced replica that responds. The
// server seed in the result is empty if the round's session is still open.
//
// Round scans entire journals, so it suits a single disputed round, not bulk export.
// It returns ErrNoRound if no shard has the round, ErrShardUnread if it could not read them
// all, and ErrNoNode if no node responds.
func Round(ctx context.Context, cfg Config, ref string) (*record.Round, error) {
	want, err := wallet.ParseRef(ref)
	if err != nil {
		return nil, err
	}
	replicas, err := meetAll(ctx, cfg)
	if err != nil {
		return nil, err
	}
	held := shardsOf(replicas)
	for _, shard := range held {
		at := slices.MaxFunc(replicas, func(a, b *replica) int {
			return cmp.Compare(a.heads[shard].GetShardSeq(), b.heads[shard].GetShardSeq())
		})
		x := &extract{want: want}
		err := readKept(ctx, at.node, at.heads[shard], func(entry *edgereelv1.JournalEntry) error {
			if len(entry.GetInput()) == 0 {
				return nil // withheld from an auditor of one operator
			}
			return x.next(entry)
		})
		if err != nil {
			return nil, fmt.Errorf("read the journal of shard %d at %s: %w", shard, at.node.Name(), err)
		}
		for _, lost := range at.heads[shard].GetWrittenOff() {
			if x.mayOverlap(lost) {
				return nil, fmt.Errorf("round %s cannot be exported: a part of it may be in sequences %d to %d of shard %d, which were written off",
					ref, lost.GetFromSeq(), lost.GetToSeq(), shard)
			}
		}
		if len(x.round.Steps) > 0 {
			return &x.round, nil
		}
	}
	for _, r := range replicas {
		for _, shard := range r.others {
			if !slices.Contains(held, shard) {
				return nil, fmt.Errorf("%w: no replica of shard %d responded", ErrShardUnread, shard)
			}
		}
	}
	return nil, fmt.Errorf("%w: %s is in no journal of %d nodes", ErrNoRound, ref, len(replicas))
}

// readKept reads a whole journal, except for the ranges that were written off.
func readKept(ctx context.Context, node Node, head *edgereelv1.ShardHead, visit func(*edgereelv1.JournalEntry) error) error {
	next := uint64(1)
	for _, lost := range head.GetWrittenOff() {
		if next < lost.GetFromSeq() {
			if err := node.ReadJournal(ctx, head.GetShard(), next, lost.GetFromSeq()-1, visit); err != nil {
				return err
			}
		}
		next = lost.GetToSeq() + 1
	}
	if next > head.GetShardSeq() {
		return nil
	}
	return node.ReadJournal(ctx, head.GetShard(), next, head.GetShardSeq(), visit)
}

// meetAll asks all nodes concurrently for the latest position of each of their shards.
// It fails only if no node responds.
func meetAll(ctx context.Context, cfg Config) ([]*replica, error) {
	nodes, err := cfg.nodes()
	if err != nil {
		return nil, err
	}
	met, refused := make([]*replica, len(nodes)), make([]error, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() { met[i], refused[i] = meet(ctx, node) })
	}
	asking.Wait()
	var replicas []*replica
	for i, r := range met {
		if refused[i] == nil {
			replicas = append(replicas, r)
		}
	}
	if len(replicas) == 0 {
		return nil, fmt.Errorf("%w: %w", ErrNoNode, errors.Join(append(refused, errors.New("there is none to ask"))...))
	}
	return replicas, nil
}

// extract scans a journal and collects the steps of one round.
type extract struct {
	want     wallet.Ref
	sessions map[uint64]*wallet.OpenSession // the wallet's sessions, by number
	seeds    seedOrder
	openings map[uint64]*opening // indexed like sessions
	openedAt map[uint64]uint64   // the sequence number of each session's opening
	known    map[string]uint64   // maps each client seed of the wallet to the sequence number of its first use
	session  uint64
	round    record.Round
}

// mayOverlap reports whether the round was found, and a lost range may hold one of its
// steps or the opening of its session.
func (x *extract) mayOverlap(lost *edgereelv1.SequenceRange) bool {
	steps := x.round.Steps
	if len(steps) == 0 || lost.GetToSeq() < x.openedAt[x.session] {
		return false
	}
	ended := x.round.Closed || x.round.Resolution != ""
	return !ended || lost.GetFromSeq() < steps[len(steps)-1].ShardSeq
}

func (x *extract) next(entry *edgereelv1.JournalEntry) error {
	seq, result := entry.GetShardSeq(), entry.GetResult()
	op, err := wallet.DecodeOp(entry.GetInput())
	if err != nil {
		return fmt.Errorf("record %d: %w", seq, err)
	}
	opened, err := x.seeds.follow(seq, op, result)
	if err != nil {
		return err
	}
	switch o := op.(type) {
	case *wallet.OpenSession:
		if o.Wallet == x.want.Wallet {
			if x.sessions == nil {
				x.sessions, x.openings, x.known = map[uint64]*wallet.OpenSession{}, map[uint64]*opening{}, map[string]uint64{}
				x.openedAt = map[uint64]uint64{}
			}
			x.openedAt[o.Session], opened.seed = seq, entry.GetSeed()
			if first, again := x.known[o.ClientSeed]; again {
				opened.opened = first
			} else {
				x.known[o.ClientSeed] = seq
			}
			x.sessions[o.Session], x.openings[o.Session] = o, opened
		}
	case *wallet.Play:
		if o.Wallet == x.want.Wallet && o.Round == x.want.Number {
			return x.play(seq, o, result)
		}
	case *wallet.Incident:
		if o.Wallet == x.want.Wallet && o.Round == x.want.Number {
			x.step(seq, o.PlayRequest, o.Basis, record.Step{Draws: o.Draws, DrawsDigest: o.DrawsDigest.String(), Incident: o.Trap})
		}
	case *wallet.Resolve:
		res, err := wallet.DecodeResult(result)
		if err != nil {
			return fmt.Errorf("record %d: %w", seq, err)
		}
		if o.Wallet == x.want.Wallet && o.Round == x.want.Number && res.Resolved {
			x.round.Resolution = fmt.Sprint(uint8(o.Resolution))
			x.paid(res, res.WinMinor)
		}
	case *wallet.NewEpoch:
		x.round.SeedDiscarded = x.round.Seed == "" // the round's first step resets this
	case *wallet.CloseSession:
		if o.Wallet == x.want.Wallet && o.Session == x.session && len(x.round.Steps) > 0 {
			x.round.Seed = hex.EncodeToString(o.Seed[:])
		}
	}
	return nil
}

// paid records a payout that does not follow from the rest of the record. It leaves other rounds
// alone, because the verifier of v0.2.0 rejects unknown fields.
func (x *extract) paid(res *wallet.Result, amountMinor int64) {
	carried := res.Carry.CarriedMinor != 0 || res.Carry.Fraction != res.Carry.BeforeFraction
	if (res.Free.GrantID != "" || carried) && (amountMinor != x.round.WinMinor || x.round.Refunded()) {
		x.round.PaidMinor = &amountMinor
	}
}

func (x *extract) play(seq uint64, o *wallet.Play, result []byte) error {
	x.step(seq, o.PlayRequest, o.Basis, record.Step{
		WinMinor: o.WinMinor, WinFraction: o.WinFraction, Closed: o.Closed, NextActions: o.NextActions, State: hex.EncodeToString(o.State),
		Draws: o.Draws, DrawsDigest: o.DrawsDigest.String(), Presentation: o.Presentation,
	})
	total := gamelogic.Step{WonMinor: x.round.WinMinor, WonFraction: x.round.WinFraction}
	total.AddWin(o.WinMinor, o.WinFraction)
	x.round.WinMinor, x.round.WinFraction = total.WonMinor, total.WonFraction
	if x.round.Closed = o.Closed; !o.Closed {
		return nil
	}
	res, err := wallet.DecodeResult(result)
	if err != nil {
		return fmt.Errorf("record %d: %w", seq, err)
	}
	x.paid(res, res.RoundWinMinor)
	return nil
}

// step appends a step. The first step also fills in the round's header.
func (x *extract) step(seq uint64, req wallet.PlayRequest, basis wallet.Basis, s record.Step) {
	if len(x.round.Steps) == 0 {
		x.session = req.Session
		x.round = record.Round{
			Schema: record.Version, Kind: record.Kind, Round: x.want.String(), RoundID: basis.Round, Session: wallet.Ref{Wallet: req.Wallet, Number: req.Session}.String(),
			ModuleDigest: basis.Digest.String(), Mode: req.Mode, StakeMinor: req.StakeMinor,
		}
		if o := x.sessions[req.Session]; o != nil {
			x.round.Game, x.round.ClientSeed, x.round.Algorithm, x.round.Commitment = o.Game, o.ClientSeed, o.Algorithm, o.Commitment.String()
			at := x.openings[req.Session]
			x.round.LedgerVersion, x.round.OpenedSeq, x.round.CommittedSeq = at.version, at.opened, at.committed
			x.round.Seed = hex.EncodeToString(at.seed)
		}
	}
	s.ShardSeq, s.Step, s.Nonce, s.Action, s.Choice, s.StateHash = seq, req.Step, basis.Nonce, req.Action, req.Choice, basis.StateHash.String()
	s.Person = req.Person
	x.round.Steps = append(x.round.Steps, s)
}
