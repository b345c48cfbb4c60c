package trio

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/chaos/internal/stats"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// depositMinor and withdrawMinor take turns, so that a wallet's balance says
// how many operations reached it.
const (
	depositMinor  = 700
	withdrawMinor = 300
)

// An operation gets so many attempts, each of attemptTime to twice that, with growing
// pauses between them: a minute at least.
const (
	attempts            = 1300
	attemptTime         = 5 * time.Second
	longestPauseBetween = 50 * time.Millisecond
)

// walletID is the id of a wallet by its number. Ids are spread as drawn ones are.
func walletID(shard uint32, number uint64) wallet.ID {
	var id wallet.ID
	binary.BigEndian.PutUint64(id[:8], (number+1)*0x9e3779b97f4a7c15)
	binary.BigEndian.PutUint32(id[8:12], shard)
	binary.BigEndian.PutUint32(id[12:], uint32(number))
	return id
}

// seat is one client with its wallet. It belongs to its goroutine; what it was
// acknowledged is read after its end.
type seat struct {
	cluster *Cluster
	shard   uint32
	id      wallet.ID
	number  uint64

	// began is when the present operation did, where its time is taken.
	began        time.Time
	operations   uint64
	balanceMinor int64
	times        []time.Duration
	retries      uint64
	last         error // why it was repeated last

	// patience is the context of the present attempts under parent, to be renewed
	// once a while: a deadline for each operation would be work that the clients of
	// nobody else do here.
	patience context.Context
	parent   context.Context
	renew    time.Time
	done     context.CancelFunc
}

// attempt gives the context of one attempt.
func (s *seat) attempt(ctx context.Context, first bool) context.Context {
	now := s.began
	if !first || now.IsZero() {
		now = time.Now()
	}
	if s.parent != ctx || now.After(s.renew) {
		s.rest()
		s.parent, s.renew = ctx, now.Add(attemptTime)
		s.patience, s.done = context.WithTimeout(ctx, 2*attemptTime)
	}
	return s.patience
}

// rest lets go of what attempts shared.
func (s *seat) rest() {
	if s.done != nil {
		s.done()
	}
	s.parent, s.patience, s.done = nil, nil, nil
}

// commit brings an operation through the log. An attempt whose effect is
// unknown is repeated under its key, as a client would.
func (s *seat) commit(ctx context.Context, op wallet.Op) error {
	task := consensus.Task{Wallet: s.id, Prepare: func(_ context.Context, view func(func(*wallet.Shard))) (_ wallet.Op, res *wallet.Result, err error) {
		view(func(sh *wallet.Shard) { res, err = sh.DecidedCash(op) })
		return op, res, err
	}}
	for tries := range attempts {
		_, err := s.cluster.Group(s.shard).Submit(s.attempt(ctx, tries == 0), task)
		var refused *wallet.Refusal
		switch {
		case err == nil:
			return nil
		case errors.As(err, &refused) && refused.Effect != wallet.NotAppliedRetryable:
			return fmt.Errorf("an operation that cannot fail was refused: %w", err)
		case ctx.Err() != nil:
			return fmt.Errorf("shard %d did not decide in time: %w", s.shard, err)
		}
		s.retries, s.last = s.retries+1, err
		wait.For(ctx, min(time.Duration(tries+1)*time.Millisecond, longestPauseBetween))
	}
	return fmt.Errorf("shard %d did not decide: %w", s.shard, s.last)
}

// open makes the seat's wallet.
func (s *seat) open(ctx context.Context) error {
	defer s.rest()
	return s.commit(ctx, &wallet.OpenWallet{Meta: s.meta(), Operator: operatorName, Currency: currency, Wallet: s.id})
}

func (s *seat) meta() wallet.Meta {
	return wallet.Meta{Actor: "operator:" + operatorName, Reason: "bench"}
}

// next makes one deposit or withdrawal, in turns, and waits for it.
func (s *seat) next(ctx context.Context) error {
	var key [16]byte
	copy(key[:8], s.id[:8])
	binary.BigEndian.PutUint64(key[8:], s.operations)
	cash := wallet.Cash{
		Meta: s.meta(), Operator: operatorName, Wallet: s.id, TransactionID: hex.EncodeToString(key[:]), Currency: currency,
	}
	var op wallet.Op
	var change int64
	if s.operations%2 == 0 {
		cash.AmountMinor, change = depositMinor, depositMinor
		op = &wallet.Deposit{Cash: cash}
	} else {
		cash.AmountMinor, change = withdrawMinor, -withdrawMinor
		op = &wallet.Withdraw{Cash: cash}
	}
	if err := s.commit(ctx, op); err != nil {
		return err
	}
	s.operations, s.balanceMinor = s.operations+1, s.balanceMinor+change
	return nil
}

// seats spreads clients over the shards and opens their wallets.
func (c *Cluster) seats(ctx context.Context, clients int) ([]*seat, error) {
	all := make([]*seat, clients)
	for i := range all {
		shard := uint32(i%c.cfg.Shards + 1)
		all[i] = &seat{cluster: c, shard: shard, number: uint64(i), id: walletID(shard, uint64(i))}
	}
	return all, each(all, func(s *seat) error { return s.open(ctx) })
}

// each runs fn for every seat in a goroutine of its own and waits for all.
func each(seats []*seat, fn func(*seat) error) error {
	errs := make([]error, len(seats))
	var work sync.WaitGroup
	for i, s := range seats {
		work.Go(func() { errs[i] = fn(s) })
	}
	work.Wait()
	// One reason is enough: a thousand clients fail for the same.
	return cmp.Or(errs...)
}

// phase says what clients do with what they measure.
type phase struct {
	counts atomic.Bool
	over   atomic.Bool
}

// play lets a seat work until the phase is over. What is acknowledged while the
// phase counts is measured.
func (s *seat) play(ctx context.Context, p *phase, now func() time.Time) error {
	defer s.rest()
	s.began = now()
	for !p.over.Load() {
		if err := s.next(ctx); err != nil {
			return err
		}
		ended := now()
		if p.counts.Load() {
			s.times = append(s.times, ended.Sub(s.began))
		}
		s.began = ended
	}
	return nil
}

// Quantile is the smallest of sorted times that percent of all are not above.
func Quantile(sorted []time.Duration, percent int) time.Duration {
	return stats.Quantile(sorted, percent)
}

func sortedTimes(seats []*seat) []time.Duration {
	var all []time.Duration
	for _, s := range seats {
		all = append(all, s.times...)
	}
	return sorted(all)
}

func sorted(times []time.Duration) []time.Duration {
	slices.Sort(times)
	return times
}
