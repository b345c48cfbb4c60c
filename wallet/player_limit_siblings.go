package wallet

import (
	"fmt"
	"math"
	"slices"
)

// A player's wallets can be in different shards. Each therefore stores what it needs to know
// about the others, its siblings, and a round reads only its own wallet (PROTOCOL 41).

// divideMS is how long after a player's first loss limit their existing wallets can get
// limits of their own without cooling off.
const divideMS = 10 * 60 * 1000

// Sibling is what a wallet stores about another wallet of its player.
type Sibling struct {
	Wallet   ID
	Currency string
	// Number orders the copies; see OrderNumber.
	Number uint64
	// LimitedUntilMS is when the wallet's last loss limit ends. It is 0 if there is none, and
	// math.MaxInt64 if no end is due. Period is that limit's kind.
	LimitedUntilMS int64
	Period         LimitKind
}

// SharedLimits is what a wallet tells its siblings.
type SharedLimits struct {
	Sibling

	SessionTime                      Limit
	RealityCheckIntervalMS           int64
	TimeChangedMS, IntervalChangedMS int64
	// StartedMS and PlayedMS are the start and the last step of the play since the last break.
	StartedMS, PlayedMS int64
}

type storedSibling struct {
	Sibling

	// limitedMS is when the sibling got its first loss limit, or 0 if it came with one.
	limitedMS int64
}

// SharedLimits returns what a wallet tells its siblings, and what it knows about them.
func (s *Shard) SharedLimits(id ID) (own SharedLimits, siblings []Sibling) {
	a := s.account(id)
	if a == nil {
		return own, nil
	}
	l := &a.limits
	own = SharedLimits{
		Sibling:     Sibling{Wallet: id, Currency: a.currency.Code, Number: OrderNumber(s.epoch, l.ChangedSeq)},
		SessionTime: l.Limits[SessionTime], RealityCheckIntervalMS: l.RealityCheckIntervalMS,
		TimeChangedMS: l.TimeChangedMS, IntervalChangedMS: l.IntervalChangedMS,
	}
	for period := range lossPeriods {
		if ms := l.Limits[period].untilMS(); ms > own.LimitedUntilMS {
			own.LimitedUntilMS, own.Period = ms, period
		}
	}
	if s.realityCheck(a).Valid {
		own.PlayedMS = s.nowMS - s.age(a.sitting.lastMS)
		own.StartedMS = own.PlayedMS - a.sitting.elapsedMS
	}
	for _, known := range a.siblings {
		siblings = append(siblings, known.Sibling)
	}
	return own, siblings
}

func (l Limit) untilMS() int64 {
	switch {
	case l == Limit{}:
		return 0
	case l.final() == 0 && !l.NeedsConfirmation:
		return l.RequestedMS + coolingOffMS
	}
	return math.MaxInt64
}

// limitedUntilMS returns the end of a sibling's loss limits, which skipped time brings no nearer.
func (s *Shard) limitedUntilMS(known *Sibling) int64 {
	if known.LimitedUntilMS == 0 {
		return 0
	}
	return s.steps.afterSkips(known.LimitedUntilMS-coolingOffMS) + coolingOffMS
}

// closedBy returns the sibling whose loss limit refuses the paid rounds of a wallet without
// one, or nil. There are no exchange rates, so a limit cannot be converted.
func (s *Shard) closedBy(a *account) (longest *storedSibling) {
	untilMS := s.nowMS
	for i := range a.siblings {
		if known := &a.siblings[i]; s.limitedUntilMS(&known.Sibling) > untilMS {
			longest, untilMS = known, s.limitedUntilMS(&known.Sibling)
		}
	}
	if longest == nil || slices.ContainsFunc(a.limits.Limits[:lossPeriods], func(l Limit) bool { return s.current(l).Value != 0 }) {
		return nil
	}
	return longest
}

// isDividing reports whether the loss limits of all siblings are newer than the wallet, and
// were set a moment ago.
func (s *Shard) isDividing(a *account) bool {
	return !slices.ContainsFunc(a.siblings, func(known storedSibling) bool {
		return s.limitedUntilMS(&known.Sibling) > s.nowMS && (known.limitedMS == 0 || s.age(known.limitedMS) >= divideMS)
	})
}

// sharesTime reports whether only a new session, for which the leader asks the siblings, can
// end a break. It stays true if the limit is removed, because an expired session must stay so.
func (a *account) sharesTime() bool {
	return len(a.siblings) != 0 && (a.limits.Limits[SessionTime].Value != 0 || a.limits.TimeChangedMS != 0)
}

// NeedsSiblings reports whether a wallet must apply SyncLimits for all its siblings before it
// opens a session, because the player may have spent its break in one of them.
func (s *Shard) NeedsSiblings(id ID) bool {
	a := s.account(id)
	return a != nil && a.sharesTime() && s.current(a.limits.Limits[SessionTime]).Value != 0
}

// endedByBreak reports whether a session takes no new rounds, because the wallet was idle.
func (s *Shard) endedByBreak(a *account, ses *session) bool {
	return a.sharesTime() && (ses.number <= a.lastBeforeBreak || !s.realityCheck(a).Valid)
}

// learn merges a sibling's state into a wallet. An outdated or repeated copy changes nothing.
func (s *Shard) learn(a *account, theirs *SharedLimits) {
	switch i := slices.IndexFunc(a.siblings, func(known storedSibling) bool { return known.Wallet == theirs.Wallet }); {
	case i < 0:
		a.siblings = append(a.siblings, storedSibling{Sibling: theirs.Sibling})
	case theirs.Number > a.siblings[i].Number:
		if s.limitedUntilMS(&a.siblings[i].Sibling) <= s.nowMS && theirs.LimitedUntilMS > s.nowMS {
			a.siblings[i].limitedMS = s.nowMS
		}
		a.siblings[i].Sibling = theirs.Sibling
	}
	l := &a.limits
	if theirs.TimeChangedMS > l.TimeChangedMS {
		l.Limits[SessionTime], l.TimeChangedMS = s.adoptSessionTime(a, theirs.SessionTime), theirs.TimeChangedMS
	} else if theirs.TimeChangedMS == l.TimeChangedMS {
		l.Limits[SessionTime] = l.Limits[SessionTime].tightenedBy(theirs.SessionTime)
	}
	if theirs.IntervalChangedMS > l.IntervalChangedMS {
		l.RealityCheckIntervalMS, l.IntervalChangedMS = theirs.RealityCheckIntervalMS, theirs.IntervalChangedMS
	} else if theirs.IntervalChangedMS == l.IntervalChangedMS {
		l.RealityCheckIntervalMS = stricterLimit(l.RealityCheckIntervalMS, theirs.RealityCheckIntervalMS)
	}
	if theirs.PlayedMS != 0 && s.nowMS-s.steps.afterSkips(theirs.PlayedMS) < breakMS {
		s.joinSitting(a, min(theirs.StartedMS, s.nowMS), min(theirs.PlayedMS, s.nowMS))
	}
}

// adoptSessionTime returns a wallet's limit after a change that a sibling has dated later. Two
// shards' times can put concurrent changes in the wrong order, so a value that is looser than this
// wallet has waited for becomes a pending one.
func (s *Shard) adoptSessionTime(a *account, theirs Limit) Limit {
	own := a.limits.Limits[SessionTime]
	wasRequested := func(value int64) bool { return own.RequestedMS != 0 && ceiling(value) <= ceiling(own.Pending) }
	isLooser := ceiling(theirs.Value) > ceiling(own.Value)
	hasCooledOff := wasRequested(theirs.Value) && s.nowMS >= s.cooledOffMS(own.RequestedMS)
	if !isLooser || hasCooledOff || s.version < versionForeignTimes {
		return theirs
	}
	held := Limit{Value: s.current(own).Value, Pending: theirs.final()}
	if wasRequested(held.Pending) {
		held.RequestedMS, held.NeedsConfirmation = own.RequestedMS, theirs.NeedsConfirmation
	} else {
		held.RequestedMS, held.NeedsConfirmation = s.nowMS, s.operators[a.operator].settings().Rules.ConfirmIncreases
	}
	return held
}

func (s *Shard) joinSitting(a *account, startedMS, playedMS int64) {
	c, elapsedMS := s.realityCheck(a), playedMS-startedMS
	if c.Valid {
		ownMS := s.nowMS - s.age(a.sitting.lastMS)
		// The sitting with the earlier last step has gone on until the other's, except in skipped time.
		laterMS := s.steps.afterSkips(ownMS) - s.steps.afterSkips(playedMS)
		elapsedMS, playedMS = max(elapsedMS+max(laterMS, 0), a.sitting.elapsedMS+max(-laterMS, 0)), max(playedMS, ownMS)
	} else if a.sharesTime() {
		a.lastBeforeBreak = a.lastSession
	}
	a.sitting = sitting{lastMS: playedMS, elapsedMS: elapsedMS, netMinor: c.NetMinor}
}

func (a *account) packSiblings(w *writer) {
	if len(a.siblings) != 0 {
		w.byte(tagSiblings)
		w.uint(a.lastBeforeBreak)
		w.uint(uint64(len(a.siblings)))
		for _, known := range a.siblings {
			known.encode(w)
			w.int(known.limitedMS)
		}
	}
}

func (a *account) unpackSiblings(r *reader) {
	if r.tagged(tagSiblings) {
		a.lastBeforeBreak = r.uint()
		for range r.items() {
			a.siblings = append(a.siblings, storedSibling{r.sibling(), r.int()})
		}
		r.set(len(a.siblings) != 0)
	}
}

func (o *Sibling) encode(w *writer) {
	w.id(o.Wallet)
	w.string(o.Currency)
	w.uint(o.Number)
	w.int(o.LimitedUntilMS)
	w.byte(byte(o.Period))
}

func (r *reader) sibling() Sibling {
	return Sibling{r.id(), r.string(), r.uint(), r.int(), LimitKind(r.byte())}
}

func encodeSharedLimits(w *writer, o SharedLimits) {
	o.encode(w)
	o.SessionTime.encode(w)
	for _, ms := range [...]int64{o.RealityCheckIntervalMS, o.TimeChangedMS, o.IntervalChangedMS, o.StartedMS, o.PlayedMS} {
		w.int(ms)
	}
}

func (r *reader) sharedLimits() SharedLimits {
	return SharedLimits{r.sibling(), r.limit(), r.int(), r.int(), r.int(), r.int(), r.int()}
}

// Encode returns the form in which shards exchange the value.
func (o *SharedLimits) Encode() []byte {
	w := &writer{}
	encodeSharedLimits(w, *o)
	return w.b
}

// DecodeSharedLimits reverses [SharedLimits.Encode].
func DecodeSharedLimits(b []byte) (SharedLimits, error) {
	r := &reader{b: b}
	shared := r.sharedLimits()
	if err := r.done(); err != nil {
		return SharedLimits{}, fmt.Errorf("decode shared limits: %w", err)
	}
	return shared, nil
}
