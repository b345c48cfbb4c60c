package traffic

import (
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/recent"
	"github.com/edgereel/edgereel/node/config"
)

// Limit names a limit in error messages and metrics.
type Limit string

// The limits. All but Blocked are named after their key in node.yaml.
const (
	CallerRate     Limit = "rate_per_second"
	PlayerRate     Limit = "player_per_second"
	OperatorRate   Limit = "operator_per_second"
	AddressRate    Limit = "address_per_second"
	ExpiredRate    Limit = "expired_per_second"
	FailedAuthRate Limit = "failed_auth_per_second"
	CallsPerShard  Limit = "calls_per_shard"
	Blocked        Limit = "blocked"
)

// Refusal says which limit a call has exceeded and when to retry.
type Refusal struct {
	Limit      Limit
	RetryAfter time.Duration
}

func (r *Refusal) Error() string {
	if r.Limit == Blocked {
		return "the caller is temporarily blocked after too many refused requests"
	}
	return "too many requests for this node's limit " + string(r.Limit)
}

// Call describes an authenticated call. Player and Wallet are empty unless a player makes it.
type Call struct {
	Operator, Player, Wallet string
	Subject                  string // the person, if the token is personal
	Address                  netip.Addr
	Expired                  bool // the token has expired
	Revoked                  bool
	Costly                   bool
	// Urgent marks an operator's payout or block. The buckets that it shares with players do
	// not apply to it.
	Urgent bool
	// Login marks the one call that a stolen token can make without the operator's signing
	// key. It must not use up the allowance of the token's owner.
	Login bool
}

// Limiter applies the rate limits and the timed blocks. The mutex guards the fields below it.
// The clock is read under it, because times out of order would refill a bucket twice.
type Limiter struct {
	now func() time.Time
	log *slog.Logger

	mu  sync.Mutex
	cfg config.Traffic
	// Each kind of key has its own table, so that a flood of addresses evicts no player.
	callers, expired, players, operators, addresses, failures buckets
	// accepted holds the tokens that have passed authentication, and established the pairs
	// of network and token that were passed to Establish.
	accepted, established       recent.Map[uint64, struct{}]
	walletBlocks, addressBlocks blockList
}

// NewLimiter returns a Limiter that allows everything until Configure is called.
func NewLimiter(now func() time.Time, log *slog.Logger) *Limiter {
	return &Limiter{now: now, log: log, walletBlocks: newBlockList("player_rate"), addressBlocks: newBlockList("failed_auth")}
}

// Configure sets the limits and refills all buckets. Blocks stay in place unless cfg turns
// blocking off. perSecond and burst are the unweighted limit for each caller, and cfg must have
// its defaults filled in.
func (l *Limiter) Configure(perSecond float64, burst int, cfg config.Traffic) {
	rate := func(perSecond float64) buckets {
		return buckets{perSecond: perSecond, burst: max(perSecond*cfg.BurstSeconds, 1)}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cfg = cfg
	l.callers = buckets{perSecond: perSecond, burst: float64(burst)}
	if l.expired = l.callers; cfg.ExpiredPerSecond > 0 {
		l.expired = rate(cfg.ExpiredPerSecond)
	}
	l.players, l.operators = rate(cfg.PlayerPerSecond), rate(cfg.OperatorPerSecond)
	l.addresses, l.failures = rate(cfg.AddressPerSecond), rate(cfg.FailedAuthPerSecond)
	l.walletBlocks.configure(cfg)
	l.addressBlocks.configure(cfg)
}

// Allow charges a call to its buckets. It returns nil if the call is within all limits.
func (l *Limiter) Allow(call Call) *Refusal {
	l.mu.Lock()
	now := l.now()
	refusal := l.charge(&call, now)
	var imposed *Block
	// Only a player's own limits count as abuse. An operator is never blocked, because that
	// would stop its payouts.
	if refusal != nil && call.Wallet != "" && (refusal.Limit == CallerRate || refusal.Limit == PlayerRate) {
		imposed = l.walletBlocks.strike(call.Wallet, now)
	}
	l.mu.Unlock()
	l.logBlock(imposed)
	return refusal
}

type callerKey struct {
	operator, player, subject string
	login, revoked            bool
}

func (l *Limiter) charge(call *Call, now time.Time) *Refusal {
	caller := hash(callerKey{call.Operator, call.Player, call.Subject, call.Login, call.Revoked})
	if call.Expired || call.Revoked {
		// Whoever finds an old token must not use up the allowance of the current one.
		return refusalFor(ExpiredRate, l.expired.take(caller, 1, now))
	}
	if l.walletBlocks.blocks(call.Wallet, now) {
		return refusalFor(Blocked, maxRetryAfter)
	}
	cost := 1.0
	if call.Costly {
		cost = float64(l.cfg.CostlyCallWeight)
	}
	type charge struct {
		limit   Limit
		buckets *buckets
		key     uint64
		cost    float64
	}
	charges := append(make([]charge, 0, 4), charge{CallerRate, &l.callers, caller, 1})
	if call.Player != "" {
		charges = append(charges, charge{PlayerRate, &l.players, caller, cost})
	}
	if !call.Urgent {
		if l.addresses.perSecond > 0 && call.Address.IsValid() { // a call relayed by an edge has no address
			charges = append(charges, charge{AddressRate, &l.addresses, hash(Network(call.Address)), cost})
		}
		if !call.Login {
			charges = append(charges, charge{OperatorRate, &l.operators, hash(call.Operator), cost})
		}
	}
	for i, c := range charges {
		if wait := c.buckets.take(c.key, c.cost, now); wait > 0 {
			for _, paid := range charges[:i] {
				paid.buckets.refund(paid.key, paid.cost)
			}
			return refusalFor(c.limit, wait)
		}
	}
	return nil
}

func refusalFor(limit Limit, wait time.Duration) *Refusal {
	if wait == 0 {
		return nil
	}
	return &Refusal{limit, wait}
}
