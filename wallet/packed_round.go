package wallet

func (o *round) pack(w *writer, n *names) {
	w.uint(o.number)
	w.hash(o.digest)
	w.uint(uint64(o.mode.ID))
	w.uint(n.number(o.mode.Name))
	w.uint(uint64(o.mode.CostX100))
	w.uint(o.mode.MaxWinX)
	w.int(o.stakeMinor)
	w.int(o.costMinor)
	w.int(o.win.minor)
	w.uint(uint64(o.nextActions))
	w.bytes(o.state)
	w.byte(o.flags())
	if o.cohort != 0 {
		w.uint(o.cohort)
	}
	if o.steppedMS != 0 {
		w.int(o.steppedMS)
	}
	if o.grantID != "" {
		w.string(o.grantID)
		w.int(o.capped.minor)
	}
	if o.flags()&roundFractions != 0 {
		w.fraction(o.win.fraction)
		w.fraction(o.capped.fraction)
	}
	if o.jackpot.isSet() {
		o.jackpot.encode(w)
	}
	w.uint(uint64(o.meter))
	w.uint(o.fuel)
	w.string(o.approver)
	if o.approver != "" {
		w.byte(byte(o.resolution))
		w.uint(o.approval.seq)
	}
}

// Flags of a packed round.
const (
	roundFrozen = 0x01
	// roundCohort means that the round's cohort number follows.
	roundCohort = 0x02
	// roundStepped means that the time of the round's last step follows.
	roundStepped = 0x04
	roundStopped = 0x08
	// roundFree means that the grant id and the capped win follow.
	roundFree = 0x10
	// roundFractions means that the fractions of the win and of the capped win follow.
	roundFractions = 0x20
	// roundJackpot means that the round's claim or prize follows.
	roundJackpot = 0x40
)

func (o *round) flags() (bits byte) {
	if o.frozen {
		bits |= roundFrozen
	}
	if o.cohort != 0 {
		bits |= roundCohort
	}
	if o.steppedMS != 0 {
		bits |= roundStepped
	}
	if o.grantID != "" {
		bits |= roundFree
	}
	if o.stopped {
		bits |= roundStopped
	}
	if o.win.fraction != 0 || o.capped.fraction != 0 {
		bits |= roundFractions
	}
	if o.jackpot.isSet() {
		bits |= roundJackpot
	}
	return bits
}

func (o *round) unpack(r *reader, list []string) {
	o.number, o.digest = r.uint(), r.hash()
	o.mode = Mode{ID: r.uint32(), Name: r.name(list), CostX100: r.uint32(), MaxWinX: r.uint()}
	o.stakeMinor, o.costMinor, o.win.minor = r.int(), r.int(), r.int()
	o.nextActions, o.state = r.uint32(), r.take(r.uint())
	bits := r.byte()
	o.frozen = bits&roundFrozen != 0
	if bits&roundCohort != 0 {
		o.cohort = r.uint()
	}
	if bits&roundStepped != 0 {
		o.steppedMS = r.int()
	}
	if bits&roundFree != 0 {
		o.grantID, o.capped.minor = r.string(), r.int()
	}
	if bits&roundFractions != 0 {
		o.win.fraction, o.capped.fraction = r.fraction(), r.fraction()
	}
	if bits&roundJackpot != 0 {
		o.jackpot.decode(r)
	}
	o.stopped = bits&roundStopped != 0
	if o.flags() != bits {
		r.fail(errNonCanonical)
	}
	o.meter, o.fuel = r.uint16(), r.uint()
	if o.approver = r.string(); o.approver != "" {
		o.resolution, o.approval.seq = Resolution(r.byte()), r.uint()
	}
}
