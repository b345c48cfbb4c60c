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

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// Each client alternates between a deposit and a withdrawal. The amounts differ, so
// that lost or duplicated operations show up in the final balance.
const (
	depositMinor  = 700
	withdrawMinor = 300
)

// attempts is the maximum number of tries for one operation. With the growing pauses
// between them, the tries last at least a minute in total. The timeout of each try is
// between attemptTime and 2*attemptTime.
const (
	attempts            = 1300
	attemptTime         = 5 * time.Second
	longestPauseBetween = 50 * time.Millisecond
)

// walletID returns the ID of a numbered wallet. The IDs are distributed like random
// ones.
func walletID(shard uint32, number uint64) wallet.ID {
	var id wallet.ID
	binary.BigEndian.PutUint64(id[:8], (number+1)*0x9e3779b97f4a7c15)
	binary.BigEndian.PutUint32(id[8:12], shard)
	binary.BigEndian.PutUint32(id[12:], uint32(number))
	return id
}

// benchClient is one client with its wallet. Only its goroutine uses it, and its
// results are read after that goroutine exits.
type benchClient struct {
	cluster *Cluster
	shard   uint32
	id      wallet.ID
	number  uint64

	// began is the start of the current operation, if its latency is measured.
	began        time.Time
	operations   uint64
	balanceMinor int64
	times        []time.Duration
	retries      uint64
	last         error // the error that caused the last retry

	// attemptCtx is a timeout context derived from s.parent. Successive operations
	// share it until the time s.renew. Creating a timer per operation would add
	// overhead, and so skew comparisons with other systems whose benchmark clients
	// have no such timer.
	attemptCtx context.Context
	parent     context.Context
	renew      time.Time
	done       context.CancelFunc
}

// attempt returns the context for one attempt.
func (s *benchClient) attempt(ctx context.Context, first bool) context.Context {
	now := s.began
	if !first || now.IsZero() {
		now = time.Now()
	}
	if s.parent != ctx || now.After(s.renew) {
		s.rest()
		s.parent, s.renew = ctx, now.Add(attemptTime)
		s.attemptCtx, s.done = context.WithTimeout(ctx, 2*attemptTime)
	}
	return s.attemptCtx
}

// rest cancels the shared attempt context.
func (s *benchClient) rest() {
	if s.done != nil {
		s.done()
	}
	s.parent, s.attemptCtx, s.done = nil, nil, nil
}

// commit commits an operation. Like a real client, it retries an unknown outcome with
// the same idempotency key.
func (s *benchClient) commit(ctx context.Context, op wallet.Op) error {
	for tries := range attempts {
		err := s.submit(s.attempt(ctx, tries == 0), op)
		var refused *wallet.Refusal
		switch {
		case err == nil:
			return nil
		case errors.As(err, &refused) && refused.Effect != wallet.NotAppliedRetryable:
			return fmt.Errorf("an operation that cannot fail was refused: %w", err)
		case ctx.Err() != nil:
			return fmt.Errorf("shard %d did not commit the operation in time: %w", s.shard, err)
		}
		s.retries, s.last = s.retries+1, err
		wait.For(ctx, min(time.Duration(tries+1)*time.Millisecond, longestPauseBetween))
	}
	return fmt.Errorf("shard %d did not commit the operation: %w", s.shard, s.last)
}

// errUnchecked means that keys have left memory since an operation's keys were looked up.
var errUnchecked = &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeUnavailable, Detail: "the look-up of idempotency keys is out of date"}

// submit makes one attempt. Like a leader that serves a payment, it first looks up the operation's
// idempotency keys. Otherwise a shard with key files refuses every key as expired (PROTOCOL 53).
func (s *benchClient) submit(ctx context.Context, op wallet.Op) error {
	leader := s.cluster.leader(s.shard)
	group := leader.Group(s.shard)
	var check *wallet.KeyCheck
	var files []wallet.KeyFile
	group.View(func(sh *wallet.Shard) { check, files = sh.CheckKeys(op), sh.KeyFiles() })
	if len(files) > 0 && len(check.Unused) > 0 {
		if err := leader.FindKeys(s.shard, files, check); err != nil {
			return fmt.Errorf("look up idempotency keys: %w", err)
		}
	}
	_, err := group.Submit(ctx, consensus.Task{Wallet: s.id, Prepare: func(_ context.Context, view func(func(*wallet.Shard))) (proposed wallet.Op, res *wallet.Result, err error) {
		proposed = op
		view(func(sh *wallet.Shard) {
			if sh.NeedsCheck(op) {
				if !sh.Covers(check) {
					err = errUnchecked
					return
				}
				proposed = &wallet.CheckedOp{Op: op, Check: *check}
			}
			res, err = sh.WithCheck(check).DecidedCash(op)
		})
		return proposed, res, err
	}})
	return err
}

// open opens the client's wallet.
func (s *benchClient) open(ctx context.Context) error {
	defer s.rest()
	return s.commit(ctx, &wallet.OpenWallet{Meta: s.meta(), Operator: operatorName, Currency: currency, Wallet: s.id})
}

func (s *benchClient) meta() wallet.Meta {
	return wallet.Meta{Actor: "operator:" + operatorName, Reason: "bench"}
}

// next commits the next deposit or withdrawal.
func (s *benchClient) next(ctx context.Context) error {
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

// openClients spreads clients over the shards and opens their wallets.
func (c *Cluster) openClients(ctx context.Context, clients int) ([]*benchClient, error) {
	all := make([]*benchClient, clients)
	for i := range all {
		shard := uint32(i%c.cfg.Shards + 1)
		all[i] = &benchClient{cluster: c, shard: shard, number: uint64(i), id: walletID(shard, uint64(i))}
	}
	return all, each(all, func(s *benchClient) error { return s.open(ctx) })
}

// each runs fn for every client concurrently and waits for all of them.
func each(seats []*benchClient, fn func(*benchClient) error) error {
	errs := make([]error, len(seats))
	var work sync.WaitGroup
	for i, s := range seats {
		work.Go(func() { errs[i] = fn(s) })
	}
	work.Wait()
	// Return one error, since all clients usually fail for the same reason.
	return cmp.Or(errs...)
}

// phase controls the clients. They record latencies while its counts flag is set, and
// stop once its over flag is set.
type phase struct {
	counts atomic.Bool
	over   atomic.Bool
}

// play runs operations until p.over is set, and records latencies while p.counts is
// set.
func (s *benchClient) play(ctx context.Context, p *phase, now func() time.Time) error {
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

func sortedTimes(seats []*benchClient) []time.Duration {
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
