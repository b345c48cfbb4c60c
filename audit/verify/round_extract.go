package verify

import (
	"encoding/hex"
	"fmt"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

// assemble builds a round from the records that a node selected for it. epoch is the shard's
// present epoch. It also returns the result of the session's opening.
func assemble(want wallet.Ref, entries []*edgereelv1.JournalEntry, epoch uint32) (*extract, *wallet.Result, error) {
	x := &extract{want: want}
	results := map[uint64]*wallet.Result{}
	for _, entry := range entries {
		_, res, err := fairness.Decode(entry.GetShardSeq(), entry.GetInput(), entry.GetResult())
		if err != nil {
			return nil, nil, err
		}
		if res.Wallet != want.Wallet {
			return nil, nil, fmt.Errorf("record %d belongs to another wallet than round %s", entry.GetShardSeq(), want)
		}
		results[entry.GetShardSeq()] = res
		if err := x.next(entry); err != nil {
			return nil, nil, err
		}
	}
	opening := results[x.round.OpenedSeq]
	if len(x.round.Steps) == 0 || opening == nil {
		return nil, nil, fmt.Errorf("the records lack the steps of round %s or the opening of its session", want)
	}
	x.round.LedgerVersion = versionOf(opening, x.round.Algorithm)
	x.round.SeedDiscarded = x.round.Seed == "" && opening.Epoch < epoch
	return x, opening, nil
}

// lastOpeningVersion is the newest ledger version that a session's opening can show. A scan reports
// no later one, so that a round's record does not depend on how it was found.
const lastOpeningVersion = 8

// versionOf returns the lowest ledger version that writes the fields of a session's opening.
func versionOf(opening *wallet.Result, algorithm uint32) uint8 {
	switch {
	case algorithm == uint32(gamelogic.AlgorithmSeedsAndStep):
		return lastOpeningVersion
	case opening.SeedSeq != 0:
		return 7
	case opening.Reality.Valid:
		return 6
	}
	return record.CommittedSince // earlier records have no links
}

// extract scans a journal and collects the steps of one round.
type extract struct {
	want     wallet.Ref
	sessions map[uint64]*wallet.OpenSession // the wallet's sessions, by number
	seeds    seedOrder
	openings map[uint64]*opening // indexed like sessions
	// preludes holds each session's opening record, after its commitment if it has one.
	preludes map[uint64][]*edgereelv1.JournalEntry
	commit   *edgereelv1.JournalEntry // the wallet's latest CommitSeed
	session  uint64
	round    record.Round
	// records are those from which round was built. No other record can affect a verdict.
	records []*edgereelv1.JournalEntry
}

// mayOverlap reports whether the round was found, and a lost range may hold one of its
// steps or the opening of its session.
func (x *extract) mayOverlap(lost *edgereelv1.SequenceRange) bool {
	steps := x.round.Steps
	if len(steps) == 0 || lost.GetToSeq() < x.round.OpenedSeq {
		return false
	}
	ended := x.round.Closed && !x.round.Jackpot.IsPending() || x.round.Resolution != ""
	return !ended || lost.GetFromSeq() < steps[len(steps)-1].ShardSeq
}

func (x *extract) next(entry *edgereelv1.JournalEntry) error {
	seq, result := entry.GetShardSeq(), entry.GetResult()
	op, _, err := fairness.Decode(seq, entry.GetInput(), result)
	if err != nil {
		return err
	}
	opened, err := x.seeds.follow(seq, op, result)
	if err != nil {
		return err
	}
	switch o := op.(type) {
	case *wallet.CommitSeed:
		if o.Wallet == x.want.Wallet {
			x.commit = proto.CloneOf(entry)
		}
	case *wallet.OpenSession:
		if o.Wallet == x.want.Wallet {
			if x.sessions == nil {
				x.sessions, x.openings, x.preludes = map[uint64]*wallet.OpenSession{}, map[uint64]*opening{}, map[uint64][]*edgereelv1.JournalEntry{}
			}
			prelude := []*edgereelv1.JournalEntry{x.commit, proto.CloneOf(entry)}
			if opened.committed == 0 {
				prelude = prelude[1:]
			}
			x.preludes[o.Session], opened.seed = prelude, entry.GetSeed()
			x.sessions[o.Session], x.openings[o.Session] = o, opened
		}
	case *wallet.Play:
		if o.Wallet == x.want.Wallet && o.Round == x.want.Number {
			return x.play(entry, o)
		}
	case *wallet.PayJackpot:
		if o.Wallet == x.want.Wallet {
			return x.prize(entry, o)
		}
	case *wallet.Incident:
		if o.Wallet == x.want.Wallet && o.Round == x.want.Number {
			x.step(entry, o.PlayRequest, o.Basis, record.Step{Draws: o.Draws, DrawsDigest: o.DrawsDigest.String(), Incident: o.Trap})
		}
	case *wallet.Resolve:
		res, err := wallet.DecodeResult(result)
		if err != nil {
			return fmt.Errorf("record %d: %w", seq, err)
		}
		if o.Wallet == x.want.Wallet && o.Round == x.want.Number && res.Resolved {
			x.round.Resolution = fmt.Sprint(uint8(o.Resolution))
			x.paid(res, res.WinMinor)
			x.keep(entry)
		}
	case *wallet.NewEpoch:
		x.round.SeedDiscarded = x.round.Seed == "" // the round's first step resets this
	case *wallet.CloseSession:
		if o.Wallet == x.want.Wallet && o.Session == x.session && len(x.round.Steps) > 0 {
			x.round.Seed = hex.EncodeToString(o.Seed[:])
			x.keep(entry)
		}
	}
	return nil
}

// keep copies an entry, because a scan may reuse its memory.
func (x *extract) keep(entry *edgereelv1.JournalEntry) {
	x.records = append(x.records, proto.CloneOf(entry))
}

// paid records a payout that does not follow from the rest of the record.
func (x *extract) paid(res *wallet.Result, amountMinor int64) {
	carried := res.Carry.CarriedMinor != 0 || res.Carry.Fraction != res.Carry.BeforeFraction
	if (res.Free.GrantID != "" || carried || res.Jackpot.PrizeMinor != 0) && (amountMinor != x.round.WinMinor || x.round.Refunded()) {
		x.round.PaidMinor = &amountMinor
	}
}

func (x *extract) play(entry *edgereelv1.JournalEntry, o *wallet.Play) error {
	x.step(entry, o.PlayRequest, o.Basis, record.Step{
		WinMinor: o.WinMinor, WinFraction: o.WinFraction, Closed: o.Closed, NextActions: o.NextActions, State: hex.EncodeToString(o.State),
		Draws: o.Draws, DrawsDigest: o.DrawsDigest.String(), Presentation: o.Presentation,
	})
	total := gamelogic.Step{WonMinor: x.round.WinMinor, WonFraction: x.round.WinFraction}
	total.AddWin(o.WinMinor, o.WinFraction)
	x.round.WinMinor, x.round.WinFraction = total.WonMinor, total.WonFraction
	res, err := wallet.DecodeResult(entry.GetResult())
	if err != nil {
		return fmt.Errorf("record %d: %w", entry.GetShardSeq(), err)
	}
	if x.round.Closed = o.Closed; o.Closed && o.Jackpot.Hit(res.PotMinor) == 0 {
		x.paid(res, res.RoundWinMinor)
	}
	if o.Jackpot.Terms == "" {
		return nil
	}
	pool, err := o.Jackpot.Terms.Pool()
	if err != nil {
		return fmt.Errorf("record %d: %w", entry.GetShardSeq(), err)
	}
	hit := o.Jackpot.Hit(res.PotMinor)
	x.round.Jackpot = &record.Jackpot{
		Pool: pool.ID, CostMinor: res.CostMinor, Hit: hit, Roll: fmt.Sprint(o.Jackpot.Roll), Pending: hit != 0,
		CapRule: pool.CapRule, CappedTier: o.Jackpot.Capped.Tier, DropsAtMinor: o.Jackpot.Capped.DropsAtMinor, PotMinor: res.PotMinor,
	}
	if pool.CapRule == wallet.CapRuleEqualShares {
		x.round.Jackpot.MaxCostMinor = pool.MaxCostMinor()
	}
	for _, t := range pool.Tiers {
		x.round.Jackpot.Tiers = append(x.round.Jackpot.Tiers, record.JackpotTier(t))
	}
	return nil
}

// prize adds the payment of a jackpot claim, if it belongs to the round.
func (x *extract) prize(entry *edgereelv1.JournalEntry, o *wallet.PayJackpot) error {
	res, err := wallet.DecodeResult(entry.GetResult())
	if err != nil {
		return fmt.Errorf("record %d: %w", entry.GetShardSeq(), err)
	}
	if res.Round != x.want.Number {
		return nil
	}
	if j := x.round.Jackpot; j != nil {
		j.Pending, j.PrizeMinor, j.PotMinor = false, o.PrizeMinor(), res.PotMinor
	}
	if x.keep(entry); !res.RoundOpen {
		x.paid(res, res.RoundWinMinor)
	}
	return nil
}

// step appends a step. The first step also fills in the round's header.
func (x *extract) step(entry *edgereelv1.JournalEntry, req wallet.PlayRequest, basis wallet.Basis, s record.Step) {
	if len(x.round.Steps) == 0 {
		x.session, x.records = req.Session, append(x.records, x.preludes[req.Session]...)
		x.round = record.Round{
			Schema: record.Version, Kind: record.Kind, Round: x.want.String(), RoundID: basis.Round, Session: wallet.Ref{Wallet: req.Wallet, Number: req.Session}.String(),
			ModuleDigest: basis.Digest.String(), Mode: req.Mode, StakeMinor: req.StakeMinor,
		}
		if o := x.sessions[req.Session]; o != nil {
			x.round.Game, x.round.ClientSeed, x.round.Algorithm, x.round.Commitment = o.Game, o.ClientSeed, o.Algorithm, o.Commitment.String()
			at := x.openings[req.Session]
			x.round.LedgerVersion, x.round.OpenedSeq, x.round.CommittedSeq = min(at.version, lastOpeningVersion), at.opened, at.committed
			x.round.Seed = hex.EncodeToString(at.seed)
		}
	}
	s.ShardSeq, s.Step, s.Nonce, s.Action, s.Choice, s.StateHash = entry.GetShardSeq(), req.Step, basis.Nonce, req.Action, req.Choice, basis.StateHash.String()
	s.Person = req.Person
	x.round.Steps = append(x.round.Steps, s)
	x.keep(entry)
}
