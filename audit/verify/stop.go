package verify

// stopsAfter reports whether a reader that has just read a page up to seq ends there, because of
// Config.Stop. The reader that audits chooses the sequence. The others read at least as far, so
// that the checkpoint covers every replica.
func (x *inspection) stopsAfter(seq uint64, audits bool) bool {
	select {
	case <-x.cfg.Stop:
	default:
		return false
	}
	if audits {
		x.stopSeq.CompareAndSwap(0, seq)
	}
	stopSeq := x.stopSeq.Load()
	return stopSeq != 0 && seq >= stopSeq
}

// shortenIfStopped makes the sequence at which the readers have stopped the end of the range.
func (x *inspection) shortenIfStopped() {
	if stopSeq := x.stopSeq.Load(); stopSeq != 0 {
		x.toSeq = stopSeq
		x.goal = min(x.goal, stopSeq)
	}
}
