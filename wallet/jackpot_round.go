package wallet

// CodeJackpotBusy refuses an operation until earlier jackpot claims have been paid.
const CodeJackpotBusy Code = "jackpot_busy"

const (
	maxPendingClaims = 1024
	// maxContributedMinor keeps the sum of a pot's counters in 256 shards within 64 bits.
	maxContributedMinor = 1 << 54
)

// JackpotDraw is the outcome of a round's draw for a pool.
type JackpotDraw struct {
	Terms JackpotTerms
	// Tier is the tier that was hit, counted from 1, or 0 for a miss.
	Tier uint8
	// Roll is a second uniform value, which decides a claim under cap rule 1. It is 0 for a miss.
	Roll uint64
	// Capped replaces Tier and Roll for a capped tier since cap rule 2. It requires version 9.
	Capped CappedDraw
}

// Hit returns the tier that the round claims, counted from 1, or 0. It takes [Result.PotMinor].
func (d *JackpotDraw) Hit(potMinor int64) uint8 {
	if d.Capped.Tier != 0 && potMinor >= d.Capped.DropsAtMinor {
		return d.Capped.Tier
	}
	return d.Tier
}

// Fits reports whether a draw has a form that is possible in a pool.
func (d *JackpotDraw) Fits(pool *JackpotPool) bool {
	if int(max(d.Tier, d.Capped.Tier)) > len(pool.Tiers) || d.Tier == 0 && d.Roll != 0 {
		return false
	}
	if d.Capped.Tier == 0 {
		return d.Capped.DropsAtMinor == 0 && (d.Tier == 0 || pool.CapRule == 0 || pool.Tiers[d.Tier-1].CapMinor == 0)
	}
	t := pool.Tiers[d.Capped.Tier-1]
	highestMinor := t.CapMinor
	if pool.CapRule == CapRuleShard {
		highestMinor--
	}
	return d.Tier == 0 && pool.ShardDecides() && t.SeedMinor <= d.Capped.DropsAtMinor && d.Capped.DropsAtMinor <= highestMinor
}

func (d *JackpotDraw) isSet() bool { return *d != JackpotDraw{} }

// check refuses a draw that was not made for pool, which may be nil.
func (d *JackpotDraw) check(pool *JackpotPool) error {
	switch {
	case pool == nil && !d.isSet():
	case pool == nil || string(pool.appendDrawTerms(make([]byte, 0, maxTermsBytes))) != string(d.Terms):
		return refuseRetryable(CodeStaleEvaluation, "the jackpot has changed since the step was evaluated")
	case !d.Fits(pool):
		return refuse(CodeInvalid, "the draw does not fit jackpot %q", pool.ID)
	}
	return nil
}

// JackpotResult describes a round's claim or prize.
type JackpotResult struct {
	Pool, Tier string
	// Pending is true until the claim is paid. A player must not be shown such a result.
	Pending bool
	// ClaimSeq is set only for a PayJackpot. It is the sequence of the Play that made the claim.
	ClaimSeq uint64
	// PrizeMinor is part of the round's win. It is 0 if a capped pot did not drop.
	PrizeMinor int64
}

func (j *JackpotResult) isSet() bool { return j.Pool != "" }

// wonMinor returns the whole part of the round's win, including its prize.
func (o *round) wonMinor() int64 { return o.win.minor + o.jackpot.PrizeMinor }

// reservedMinor returns the most that a pending claim can add to the round's win.
func (o *round) reservedMinor() int64 {
	if o.jackpot.Pending {
		return MaxPrizeMinor
	}
	return 0
}

func waitingError(wallet ID, r *round) error {
	return refuseRetryable(CodeJackpotBusy, "round %s is waiting for its jackpot", Ref{wallet, r.number})
}

func (s *Shard) poolOf(a *account, game string) *JackpotPool {
	if s.demo {
		return nil
	}
	return s.operators[a.operator].ActivePool(s.cluster, game, a.currency.Code)
}

// queueHasRoom reports whether the queue has more free places than the operator has claims. A busy
// operator thus leaves room for the others.
func (s *Shard) queueHasRoom(operator string) bool {
	free := maxPendingClaims - len(s.claims)
	for i := range s.claims {
		if s.claims[i].Pot.Operator == operator {
			free--
		}
	}
	return free > 0
}

// preparePool sets the pool of a new paid round. It refuses a round whose contribution could
// not be counted or whose prize could not be paid, so that no refusal depends on the draw.
func (s *Shard) preparePool(ev *Evaluation, a *account, costMinor, maxWinMinor int64) error {
	pool := s.poolOf(a, ev.Game)
	if pool == nil || costMinor == 0 {
		return nil
	}
	if !s.queueHasRoom(a.operator) {
		return refuseRetryable(CodeJackpotBusy, "jackpot %q takes no rounds until its waiting winners are paid", pool.ID)
	}
	if most, err := Add(maxWinMinor, MaxPrizeMinor); err != nil || !s.hasRoom(a, costMinor, most) {
		return refuse(CodeOverflow, "a jackpot prize could overflow 64 bits")
	}
	for _, t := range pool.Tiers {
		if c := s.pots[PotID{a.operator, pool.ID, pool.Currency, t.Name}]; c != nil && c.Contributed.Minor >= maxContributedMinor {
			return refuse(CodeOverflow, "jackpot %q cannot count more contributions: the operator must give it a new id", pool.ID)
		}
	}
	ev.Pool = pool
	return nil
}

// countDraw adds a new round's contributions, and queues its claim if it has hit. pool may be nil.
func (s *Shard) countDraw(a *account, r *round, pool *JackpotPool, draw *JackpotDraw, potMinor int64) {
	if pool == nil {
		return
	}
	countedMinor := pool.CountedMinor(r.costMinor)
	for i, t := range pool.Tiers {
		id := PotID{a.operator, pool.ID, pool.Currency, t.Name}
		c := s.pots[id]
		if c == nil {
			c = &PotCounter{Pot: id}
			s.pots[id] = c
		}
		if int(draw.Hit(potMinor)) == i+1 {
			claim := JackpotClaim{ID: ClaimID{s.epoch, s.seq + 1}, Pot: id, Tier: t, Roll: draw.Roll, Wallet: a.id, Round: r.number, TimeMS: s.nowMS}
			if potMinor != 0 {
				claim.Capped = CappedClaim{draw.Capped.DropsAtMinor, potMinor, c.Contributed.Minor}
			}
			r.jackpot, s.claims = JackpotResult{Pool: pool.ID, Tier: t.Name, Pending: true}, append(s.claims, claim)
		}
		c.Contributed = c.Contributed.Plus(t.Contribution(countedMinor))
	}
}
