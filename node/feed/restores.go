package feed

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

var errResumed = errors.New("the shard's time has resumed")

// addLostInterval completes a new_epoch event. keptMS is the time of the record before it, or 0.
func (r *reader) addLostInterval(e *edgereelv1.FeedEvent, keptMS int64) error {
	untilMS, err := r.replica.resumedMS(e.GetSeq(), r.confirmed, e.GetTimeMs())
	e.Details["lost_from_ms"] = strconv.FormatInt(cmp.Or(keptMS, e.GetTimeMs()), 10)
	e.Details["lost_until_ms"] = strconv.FormatInt(max(untilMS, e.GetTimeMs()), 10)
	return err
}

// resumedMS returns when the cluster started whose epoch begins at seq. In every release, the
// shard's time stays at stoppedMS from there until the first leader commits a Clock operation.
func (r *Replica) resumedMS(seq, confirmed uint64, stoppedMS int64) (timeMS int64, _ error) {
	// A restore can write a record for every wallet, and reading them all would stall the stream.
	for ; seq+batchRecords < confirmed; seq += batchRecords {
		if _, res := r.read(seq + batchRecords); res == nil || res.TimeMS != stoppedMS {
			break
		}
	}
	for seq < confirmed {
		err := r.Journal.Scan(seq+1, confirmed, func(rec journal.Record) error {
			res, err := wallet.DecodeResult(rec.Result)
			if err != nil {
				return err
			}
			if seq, timeMS = rec.Seq, res.TimeMS; res.Kind == wallet.KindClock || timeMS != stoppedMS {
				return errResumed
			}
			return nil
		})
		switch last, skips := writtenOff(err); {
		case errors.Is(err, errResumed):
			return timeMS, nil
		case skips:
			seq = last
		case err != nil:
			return 0, audit.ReadError(seq+1, err)
		default:
			seq = confirmed
		}
	}
	return 0, api.Refuse("unavailable", "the restored shard has not had a leader yet")
}

// addVoided adds the payment that a record reserves, if the caller may see it. It is not an event,
// because released consumers take every event with a transaction id for a payment.
func (r *reader) addVoided(response *edgereelv1.FollowResponse, rec *journal.Record) error {
	op, err := wallet.DecodeOp(rec.Input)
	if err != nil {
		return fmt.Errorf("decode record %d of shard %d: %w", rec.Seq, r.shard, err)
	}
	undone, ok := op.(*wallet.UndonePayment)
	if !ok || !r.selects(undone.Payment.Operator) {
		return nil
	}
	p := &undone.Payment
	var currency wallet.Currency
	if r.replica.Group.View(func(s *wallet.Shard) { _, currency, ok = s.Owner(p.Wallet) }); !ok {
		return errCatchingUp()
	}
	response.VoidedPayments = append(response.VoidedPayments, &edgereelv1.VoidedPayment{VoidedByEpoch: rec.Epoch, Payment: &edgereelv1.FeedEvent{
		Version: api.FeedVersion, Shard: r.shard, Epoch: undone.Epoch, Seq: undone.Seq, TimeMs: undone.TimeMS, Kind: p.Kind.String(), Actor: p.Actor,
		Operator: p.Operator, Wallet: p.Wallet.String(), Currency: currency.Code, Exponent: uint32(currency.Exponent),
		AmountMinor: undone.MovedMinor, TransactionId: p.TransactionID, OriginalTransactionId: p.Original,
	}})
	return nil
}
