package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/internal/csvtext"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// The files with which operators reconcile their books after a restore.
const (
	UndoneCashFile   = "undone-cash.csv"
	UndoneRoundsFile = "undone-rounds.csv"
	UndoneGrantsFile = "undone-grants.csv"
	UnclaimedFile    = "unclaimed-wallets.csv"
)

// Undone lists what is in the backup and was not restored. Its text is not escaped for spreadsheets.
type Undone struct {
	Payments []UndonePayment `json:"payments"` // the rows of undone-cash.csv
	Grants   []UndoneGrant   `json:"grants"`   // the rows of undone-grants.csv
	Rounds   []UndoneRounds  `json:"rounds"`   // the settled rounds of undone-rounds.csv, summed for each wallet
}

// Origin is the wallet of an undone operation, and its position in the old ledger.
type Origin struct {
	TimeMS   int64  `json:"time_ms"`
	Operator string `json:"operator"`
	Wallet   string `json:"wallet"`
	Currency string `json:"currency"`
	Shard    uint32 `json:"shard"`
	Epoch    uint32 `json:"epoch"`
	ShardSeq uint64 `json:"shard_seq"`
}

func (s *shard) originOf(res *wallet.Result) Origin {
	v, _ := s.newest.View(res.Wallet)
	return Origin{res.TimeMS, v.Operator, res.Wallet.String(), v.Currency.Code, s.Shard, res.Epoch, res.Seq}
}

// listUndone writes the lists of undone operations, and reserves the payments' transaction ids
// in the new epoch. It keeps no finished round in memory, because there can be many millions.
func (r *run) listUndone(ctx context.Context) error {
	undone := &Undone{Payments: []UndonePayment{}, Grants: []UndoneGrant{}, Rounds: []UndoneRounds{}}
	err := r.writeCSV(UndoneRoundsFile, roundsHeader, func(out csvtext.Writer) error {
		for _, s := range r.shards {
			rounds, decisions := newRoundList(s, out), r.newDecisions(s)
			err := r.scanUndone(ctx, s, func(op wallet.Op, res *wallet.Result) error {
				if grant, ok := s.undoneGrant(op, res); ok {
					undone.Grants = append(undone.Grants, grant)
				}
				return errors.Join(r.reservePayment(s, op, res, nil), rounds.add(op, res), decisions.add(op, res))
			})
			if err = errors.Join(err, rounds.finish(), r.carryRelatedCalls(s, decisions)); err != nil {
				return fmt.Errorf("shard %d: %w", s.Shard, err)
			}
			undone.Payments, undone.Rounds = append(undone.Payments, s.undonePayments()...), append(undone.Rounds, rounds.totals...)
			r.result.UndoneRounds += rounds.rows
		}
		return nil
	})
	if err != nil {
		return err
	}
	r.result.Undone, r.result.UndoneCash, r.result.UndoneGrants = undone, len(undone.Payments), len(undone.Grants)
	return errors.Join(r.writeCSV(UndoneCashFile, cashHeader, rowsOf(undone.Payments)), r.writeCSV(UndoneGrantsFile, grantsHeader, rowsOf(undone.Grants)))
}

// scanUndone visits a shard's operations after the restored position.
func (r *run) scanUndone(ctx context.Context, s *shard, visit func(wallet.Op, *wallet.Result) error) error {
	// Scan each segment separately, so that a missing one hides no others.
	for done, last := s.ShardSeq, s.ShardSeq+s.Undone; done < last; {
		records := r.newest.segmentRecords()
		end := min(done-done%records+records, last)
		err := s.newestJournal.Scan(done+1, end, decoded(ctx, visit))
		if isAbsent(err) {
			err = r.tolerate(fmt.Errorf("%w, so %s and the other lists are incomplete", missingSegments(s.Shard, done+1, end), UndoneCashFile))
		}
		if err != nil {
			return err
		}
		done = end
	}
	return nil
}

// decoded adapts visit to a scan of a journal.
func decoded(ctx context.Context, visit func(wallet.Op, *wallet.Result) error) func(journal.Record) error {
	return func(record journal.Record) error {
		op, opErr := wallet.DecodeOp(record.Input)
		res, resErr := wallet.DecodeResult(record.Result)
		if err := errors.Join(opErr, resErr, ctx.Err()); err != nil {
			return err
		}
		return visit(op, res)
	}
}

// cells formats a row, and escapes its strings.
func cells(values ...any) []string {
	row := make([]string, len(values))
	for i, value := range values {
		if text, ok := value.(string); ok {
			row[i] = csvtext.Escape(text)
		} else {
			row[i] = fmt.Sprint(value)
		}
	}
	return row
}

func rowsOf[T interface{ row() []string }](items []T) func(csvtext.Writer) error {
	return func(out csvtext.Writer) error {
		for _, item := range items {
			if err := out.Write(item.row()); err != nil {
				return err
			}
		}
		return nil
	}
}

func (r *run) listUnclaimed(byShard [][]wallet.ID) error {
	return r.writeCSV(UnclaimedFile, "operator,wallet,currency,balance_minor,held_minor,debt_minor,erased", func(out csvtext.Writer) error {
		shards := r.allShards()
		for i, ids := range byShard {
			for _, id := range ids {
				r.result.UnclaimedWallets++
				sh := shards[i].state.Shard
				v, _ := sh.View(id)
				if err := out.Write(cells(v.Operator, id, v.Currency.Code, v.BalanceMinor, v.HeldMinor, v.DebtMinor, sh.Closed(id))); err != nil {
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
