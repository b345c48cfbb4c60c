package wallet

import "math"

// Counting each round as it ends would bias the measured return, because short rounds
// end first. Losing spins would be counted at once, while bonus features, which pay
// much of a game's return, would be counted a minute later. A canary check would then
// conclude that a healthy game pays too little. Tallies therefore include only whole
// cohorts: all rounds that began in one period, once the last of them has ended.

// A cohort is the set of rounds of one module and mode that began in the same period.
type cohort struct {
	// number identifies the cohort within its tally. 0 means that there is no cohort.
	number uint64
	// open counts the rounds that have not ended. It is derived from the wallets.
	open  uint64
	ended count
}

// count accumulates the outcomes of rounds.
type count struct {
	rounds         uint64
	returnX1000000 uint64
	classes        [Classes]uint64
}

func (c *count) add(class int, returned uint64) {
	c.rounds++
	c.classes[class]++
	c.returnX1000000 = saturated(c.returnX1000000, returned)
}

func saturated(a, b uint64) uint64 {
	if a > math.MaxUint64-b {
		return math.MaxUint64
	}
	return a + b
}

// take adds the outcomes in c to the totals in t.
func (t *Tally) take(c *count) {
	t.Rounds += c.rounds
	t.ReturnX1000000 = saturated(t.ReturnX1000000, c.returnX1000000)
	for i, n := range c.classes {
		t.Counts[i] += n
	}
}

// join adds a new multi-step round to the current cohort, the group of recently
// started rounds that will be added to the statistics together once all have ended.
func (s *Shard) join(r *round) {
	if s.version < versionFair {
		return
	}
	t := s.tally(r.digest, r.mode.Name)
	if t.forming.number == 0 {
		// Derive the cohort's number from the ledger sequence, so that it exceeds all
		// earlier numbers. This tally may have been evicted and created again, and
		// open rounds may still hold cohort numbers from before the eviction.
		t.forming.number = s.seq + 2
	}
	r.cohort = t.forming.number
	t.forming.open++
}

// leave makes the round's cohort (the rounds that started in the same period) stop
// waiting for it, and omits its outcome from the statistics. It is used for a round
// that was ended by staff, not by the game module.
func (s *Shard) leave(r *round) {
	if r.cohort == 0 {
		return
	}
	if c := s.tallies[tallyKey{r.digest, r.mode.Name}].cohort(r.cohort); c != nil {
		c.open--
	}
}

// rejoin adds an open round back to its cohort when a snapshot is restored.
func (s *Shard) rejoin(r *round) {
	if c := s.tallies[tallyKey{r.digest, r.mode.Name}].cohort(r.cohort); c != nil {
		c.open++
	}
}

// cohort returns the cohort with the given number. It returns nil if the number is
// unknown, or if that cohort's rounds have already been added to the totals.
func (t *tally) cohort(number uint64) *cohort {
	switch {
	case t == nil || number == 0:
		return nil
	case t.forming.number == number:
		return &t.forming
	case t.ending.number == number:
		return &t.ending
	}
	return nil
}

// end records the outcome of a finished round in its cohort, the group of rounds that
// started in the same period. A single-step round has no cohort, so it is counted in
// t.forming, or directly in the totals if no cohort is forming.
//
// The older cohort, t.ending, is added to the totals once all of its rounds have
// finished or it has waited for cohortMostMS. ageMS is how long it has waited.
func (t *tally) end(r *round, class int, returned uint64, nowMS, ageMS int64) {
	c := t.cohort(r.cohort)
	switch {
	case c != nil:
		c.open--
	case r.cohort == 0 && t.forming.number != 0:
		c = &t.forming
	default:
		t.Rounds++
		t.Counts[class]++
		t.ReturnX1000000 = saturated(t.ReturnX1000000, returned)
		return
	}
	c.ended.add(class, returned)
	if t.ending.open > 0 && ageMS < cohortMostMS {
		return
	}
	t.take(&t.ending.ended)
	t.ending, t.forming, t.sinceMS = t.forming, cohort{number: t.forming.number + 1}, nowMS
	if t.ending.open == 0 {
		t.take(&t.ending.ended)
		// Neither cohort has open rounds. Clear both, so that later single-step rounds
		// are added directly to the totals.
		t.ending, t.forming = cohort{}, cohort{}
	}
}

func (c *cohort) encode(w *writer) {
	w.uint(c.number)
	if c.number == 0 {
		return
	}
	w.uint(c.ended.rounds)
	w.uint(c.ended.returnX1000000)
	for _, n := range c.ended.classes {
		w.uint(n)
	}
}

func (c *cohort) decode(r *reader) {
	if c.number = r.uint(); c.number == 0 {
		return
	}
	c.ended.rounds, c.ended.returnX1000000 = r.uint(), r.uint()
	for i := range c.ended.classes {
		c.ended.classes[i] = r.uint()
	}
}

// Begun extends a tally to every round that has begun, without waiting for cohorts. All
// open rounds of the module count as lost, so the result never overstates the return.
func (s *Shard) Begun(digest Hash, mode string) Tally {
	all := Tally{Digest: digest, Mode: mode}
	if t := s.tallies[tallyKey{digest, mode}]; t != nil {
		all = t.Tally
		all.take(&t.ending.ended)
		all.take(&t.forming.ended)
	}
	if p := s.pins[digest]; p != nil {
		all.Rounds += uint64(p.rounds)
		all.Counts[0] += uint64(p.rounds)
	}
	return all
}
