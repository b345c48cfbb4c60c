package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/internal/casino/amounts"
	"github.com/edgereel/edgereel/internal/util/csvtext"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// The files with which operators reconcile their books after a restore.
const (
	UndoneCashFile = "undone-cash.csv"
	UnclaimedFile  = "unclaimed-wallets.csv"
)

// listUndoneCash writes the payments that are in the backup and were not restored.
func (r *run) listUndoneCash(ctx context.Context) error {
	const header = "time,operator,kind,transaction_id,wallet,currency,amount_minor,reverses,shard,sequence"
	return r.writeCSV(UndoneCashFile, header, func(out csvtext.Writer) error {
		for _, s := range r.shards {
			visit := func(record storage.Record) error {
				row, err := cashRow(record)
				if row != nil {
					r.result.UndoneCash++
					err = out.Write(append(row, fmt.Sprint(s.Shard), fmt.Sprint(record.Seq)))
				}
				return errors.Join(err, ctx.Err())
			}
			// Scan each segment separately, so that a missing one hides no others.
			records := r.newest.segmentRecords()
			for done, last := s.ShardSeq, s.ShardSeq+s.Undone; done < last; {
				end := min(done-done%records+records, last)
				err := s.newestJournal.Scan(done+1, end, visit)
				if isAbsent(err) {
					err = r.tolerate(fmt.Errorf("%w, so %s is incomplete", missingSegments(s.Shard, done+1, end), UndoneCashFile))
				}
				if err != nil {
					return err
				}
				done = end
			}
		}
		return nil
	})
}

// cashRow returns nil if the record is not a payment. The amount is negative for a debit.
func cashRow(record storage.Record) ([]string, error) {
	op, err := wallet.DecodeOp(record.Input)
	if err != nil {
		return nil, err
	}
	result, err := wallet.DecodeResult(record.Result)
	if err != nil {
		return nil, err
	}
	var cash wallet.Cash
	var original string
	switch op := op.(type) {
	case *wallet.Deposit:
		cash = op.Cash
	case *wallet.Withdraw:
		cash = op.Cash
	case *wallet.Chargeback:
		cash, original = op.Cash, op.Original
	case *wallet.Reverse:
		cash = wallet.Cash{Operator: op.Operator, Wallet: op.Wallet, TransactionID: op.TransactionID, Currency: result.Currency}
		original = op.Original
	default:
		return nil, nil
	}
	return []string{
		TimeText(result.TimeMS), csvtext.Escape(cash.Operator), op.Kind().String(), csvtext.Escape(cash.TransactionID), cash.Wallet.String(),
		cash.Currency, fmt.Sprint(amounts.Of(op, result).PaymentMinor), csvtext.Escape(original),
	}, nil
}

func (r *run) listUnclaimed(byShard [][]wallet.ID) error {
	return r.writeCSV(UnclaimedFile, "operator,wallet,currency,balance_minor,held_minor", func(out csvtext.Writer) error {
		for i, ids := range byShard {
			for _, id := range ids {
				r.result.UnclaimedWallets++
				v, _ := r.shards[i].state.Shard.View(id)
				if err := out.Write([]string{csvtext.Escape(v.Operator), id.String(), v.Currency.Code, fmt.Sprint(v.BalanceMinor), fmt.Sprint(v.HeldMinor)}); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func (r *run) writeCSV(name, header string, rows func(csvtext.Writer) error) error {
	file, err := os.OpenFile(filepath.Join(string(r.folder), name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	out := csvtext.NewWriter(file)
	if err = out.Write(strings.Split(header, ",")); err == nil {
		err = rows(out)
	}
	return errors.Join(err, out.Flush(), file.Sync(), file.Close())
}
