package wallet

import "slices"

// EpochStatus says what has become of the cluster that wrote an earlier epoch. The values are
// stored in the log.
type EpochStatus uint8

// Statuses of an epoch.
const (
	// EpochCopied means that this ledger is a test copy of a cluster that keeps running.
	EpochCopied EpochStatus = 1
	// EpochTakenOver means that the cluster stops when it notices the takeover. It says nothing
	// about earlier epochs, because that cluster may itself be a copy.
	EpochTakenOver EpochStatus = 2
	// EpochStopped means that the clusters of this and all earlier epochs will never serve again.
	EpochStopped EpochStatus = 3
)

// takeoverGraceMS is how long the seeds stay sealed after the start of a cluster that has taken
// over. The replaced cluster needs about 20 seconds to notice.
const takeoverGraceMS = 30_000

// DeclareEpoch records the status of an earlier epoch, which decides whether the seeds of the
// sessions that [NewEpoch] ended may be revealed (PROTOCOL 47). This ledger accepts no step of
// those sessions, but their own cluster does for as long as it runs. It requires version 7.
type DeclareEpoch struct {
	Meta
	Epoch  uint32
	Status EpochStatus
}

// Kind implements Op.
func (*DeclareEpoch) Kind() Kind { return KindDeclareEpoch }

func (o *DeclareEpoch) encode(w *writer) {
	o.Meta.encode(w)
	w.uint(uint64(o.Epoch))
	w.byte(byte(o.Status))
}

func (o *DeclareEpoch) decode(r *reader) {
	o.Meta.decode(r)
	o.Epoch, o.Status = r.uint32(), EpochStatus(r.byte())
}

func (o *DeclareEpoch) apply(s *Shard) (*Result, error) {
	next := slices.DeleteFunc(slices.Clone(s.epochs), func(e pastEpoch) bool { return o.Status == EpochStopped && e.epoch <= o.Epoch })
	next = append(next, pastEpoch{epoch: o.Epoch, status: o.Status})
	if !next.valid(s.epoch) {
		return nil, refuse(CodeInvalid, "epoch %d cannot get the status %d: it must have ended, and follow those that have a status", o.Epoch, o.Status)
	}
	s.epochs = next
	return &Result{}, nil
}

type pastEpoch struct {
	epoch  uint32
	status EpochStatus
	// startedMS is the time of the first Clock operation after a takeover, or 0.
	startedMS int64
}

// pastEpochs holds the declared epochs in ascending order.
type pastEpochs []pastEpoch

func (list pastEpochs) valid(current uint32) bool {
	previous := uint32(0)
	for _, e := range list {
		if e.epoch <= previous || e.epoch >= current || e.status < EpochCopied || e.status > EpochStopped {
			return false
		}
		previous = e.epoch
	}
	return true
}

// start begins the grace period of a takeover. The restore cannot do so, because it may take
// hours to finish.
func (list pastEpochs) start(nowMS int64) {
	for i := range list {
		if e := &list[i]; e.status == EpochTakenOver && e.startedMS == 0 {
			e.startedMS = nowMS
		}
	}
}

func (list pastEpochs) encode(w *writer) {
	w.uint(uint64(len(list)))
	for _, e := range list {
		w.uint(uint64(e.epoch))
		w.byte(byte(e.status))
		w.int(e.startedMS)
	}
}

func (r *reader) pastEpochs() (list pastEpochs) {
	for range r.items() {
		list = append(list, pastEpoch{r.uint32(), EpochStatus(r.byte()), r.int()})
	}
	return list
}

// RevealsSeeds reports whether the seeds of an epoch's sessions may be revealed at a time.
func (s *Shard) RevealsSeeds(epoch uint32, nowMS int64) bool {
	return slices.ContainsFunc(s.epochs, func(e pastEpoch) bool {
		if e.status == EpochStopped {
			return epoch <= e.epoch
		}
		return e.status == EpochTakenOver && epoch == e.epoch && e.startedMS != 0 && nowMS >= e.startedMS+takeoverGraceMS
	})
}

// IsCopy reports whether the ledger descends from a test copy whose original may be running.
func (s *Shard) IsCopy() bool {
	return slices.ContainsFunc(s.epochs, func(e pastEpoch) bool { return e.status == EpochCopied })
}
