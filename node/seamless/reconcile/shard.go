package reconcile

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// span is a range of shard time. It begins at 0 or ends at forever if it has no such bound.
type span struct{ fromMS, toMS int64 }

const forever = math.MaxInt64

var nothing = span{forever, 0}

func (s span) with(other span) span {
	return span{min(s.fromMS, other.fromMS), max(s.toMS, other.toMS)}
}

// shardReader adds one shard's records to a comparison.
type shardReader struct {
	*Comparison
	feed    Feed
	id      uint32
	covered span
}

// maxWatermarkAge is well above the interval at which an idle shard's watermark advances.
const maxWatermarkAge = 3 * time.Minute

// follow passes responses to visit until that is done or fails.
func (s *shardReader) follow(ctx context.Context, req *edgereelv1.FollowRequest, visit func(*edgereelv1.FollowResponse) (done bool, err error)) error {
	req.After, req.Operator = &edgereelv1.Cursor{Shard: s.id}, s.operator
	for res, err := range s.feed.Follow(ctx, req) {
		if err != nil {
			return fmt.Errorf("read the feed of shard %d: %w", s.id, err)
		}
		if res.GetRewind() != nil {
			return errors.New("the cluster was restored while its feed was read: run the command again")
		}
		if done, err := visit(res); done || err != nil {
			return err
		}
	}
	return errors.Join(fmt.Errorf("the feed of shard %d ended early", s.id), ctx.Err())
}

// read adds a span that adjoins the covered one.
func (s *shardReader) read(ctx context.Context, part span) error {
	var head uint64
	req := &edgereelv1.FollowRequest{Seamless: &edgereelv1.SeamlessPeriod{FromMs: part.fromMS, ToMs: part.toMS}}
	return s.follow(ctx, req, func(res *edgereelv1.FollowResponse) (bool, error) {
		if head == 0 {
			if head = res.GetHeadSeq(); res.GetSeamless().GetFromBeginning() {
				part.fromMS = 0
			}
		}
		s.noteGap(res)
		for _, record := range res.GetSeamless().GetRecords() {
			if err := s.addRecord(s.id, record); err != nil {
				return false, err
			}
		}
		if !res.GetSeamless().GetEnded() {
			if res.GetCursor().GetSeq() < head {
				return false, nil
			}
			part.toMS = forever
			if at := res.GetWatermarkMs(); at != 0 && at < s.period.ToMS-maxWatermarkAge.Milliseconds() {
				s.noteIncomplete("The voter that served shard %d has no records after %s. Run `edgereel doctor`, and then this command again.", s.id, timeText(at))
			}
		}
		s.covered = s.covered.with(part)
		return true, nil
	})
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateTime) + " UTC" }

func (s *shardReader) noteGap(res *edgereelv1.FollowResponse) {
	switch pruned := res.GetPruned(); {
	case pruned == nil && res.GetGap() != nil:
		s.noteIncomplete("Shard %d has written off part of its history. The rounds in that part count as unknown to the ledger.", s.id)
	case pruned != nil && s.period.FromMS < pruned.GetBeginsMs():
		s.noteIncomplete("Shard %d has deleted its history before %s after the retention term. Earlier rounds count as unknown to the ledger.", s.id, timeText(pruned.GetBeginsMs()))
	}
}

// readOpenRounds adds the file's rounds that are still open, whenever they began.
func (s *shardReader) readOpenRounds(ctx context.Context) error {
	req := &edgereelv1.FollowRequest{FromHead: true, WithBalances: true, Seamless: &edgereelv1.SeamlessPeriod{ToMs: forever}}
	return s.follow(ctx, req, func(res *edgereelv1.FollowResponse) (bool, error) {
		for _, e := range res.GetBalances().GetOldRounds() {
			if !e.GetOpensRound() || e.GetCasinoRound() == "" {
				continue
			}
			id, err := wallet.ParseItemID(e.GetCasinoRound() + "-bet")
			if r := s.rounds[id.Bet]; err == nil && r != nil && r.wallet == "" {
				err = s.addRecord(s.id, &edgereelv1.SeamlessRecord{
					Kind: edgereelv1.SeamlessRecord_KIND_BET, AmountMinor: e.GetCostMinor(), CasinoRound: e.GetCasinoRound(),
					TimeMs: earlierMS, // the event has only the time of its session
					Wallet: e.GetWallet(), Round: e.GetRound(), Currency: e.GetCurrency(), Exponent: e.GetExponent(),
				})
			}
			if err != nil {
				return false, err
			}
		}
		return res.GetBalances() != nil && !res.GetBalances().GetMore(), nil
	})
}
