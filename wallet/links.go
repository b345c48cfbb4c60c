package wallet

// Since version 5 the journal records of a wallet form a backward skip list. Each
// record stores the distance to the wallet's previous record and to an earlier one, so
// any record can be found in a few hundred reads. The wallet stores the position of its latest
// record, and of the latest records whose wallet sequence is a multiple of linkStep,
// linkStep², and so on.

// links is the head of a wallet's skip list.
type links struct {
	// last is the sequence of the wallet's newest record, or 0 if that record predates
	// version 5.
	last uint64
	// far[i] is the sequence of the newest record whose wallet sequence is a multiple
	// of linkStep^(i+1), or 0 if that record predates version 5.
	far [linkLevels]uint64
}

// levels returns how many levels of the skip list a wallet with walletSeq operations
// uses.
func levels(walletSeq uint64) (n int) {
	for walletSeq /= linkStep; walletSeq != 0 && n < linkLevels; walletSeq /= linkStep {
		n++
	}
	return n
}

// add appends the record at seq to the list, and sets res.Back and res.BackFar.
func (l *links) add(seq uint64, res *Result) {
	if l.last != 0 {
		res.Back = seq - l.last
	}
	// level counts how many times linkStep divides the wallet sequence.
	level := 0
	for n := res.WalletSeq; n%linkStep == 0 && n != 0 && level < linkLevels; n /= linkStep {
		level++
	}
	if level < linkLevels {
		if far := l.far[level]; far != 0 && far != l.last {
			res.BackFar = seq - far
		}
	}
	for i := range level {
		l.far[i] = seq
	}
	l.last = seq
}

// FindBack searches a wallet's journal records backwards, starting with the record
// from. The callback beyond reports whether a record is too new. If it is false for a
// record, it must be false for all earlier records. FindBack returns the newest record
// that is not too new, or nil if the records' Back and BackFar pointers lead to none.
//
// It takes the shortest path that the links have. That is up to 63 reads within 64 of the
// wallet's operations, 2 for each further 64 up to 4,096, 3 for each further 4,096 up to
// 262,144, and so on.
func FindBack(from *Result, read func(seq uint64) (*Result, error), beyond func(*Result) bool) (*Result, error) {
	if !beyond(from) {
		return from, nil
	}
	reached := uint64(0) // beyond is known to be false at and before this sequence
	for from.Back != 0 {
		if far := from.Seq - from.BackFar; from.BackFar != 0 && far > reached {
			r, err := read(far)
			if err != nil {
				return nil, err
			}
			if beyond(r) {
				from = r
				continue
			}
			reached = far
		}
		r, err := read(from.Seq - from.Back)
		if err != nil || !beyond(r) {
			return r, err
		}
		from = r
	}
	return nil, nil
}

// packLinks encodes a.links, the journal positions of the wallet's recent records,
// followed by the player's block state if there is one. The lowest bit of the first
// number says whether the block state follows. The two can share one optional field
// because a Block operation is itself a record of the wallet, so a.links is set
// whenever a.block is.
func (a *account) packLinks(w *writer) {
	first := a.links.last << 1
	if a.block != nil {
		first |= 1
	}
	w.uint(first)
	for i := range levels(a.seq) {
		if far := a.links.far[i]; far != 0 {
			w.uint(a.links.last - far + 1)
		} else {
			w.uint(0)
		}
	}
	if a.block != nil {
		a.block.pack(w)
	}
}

func (a *account) unpackLinks(r *reader) {
	first := r.uint()
	a.links.last = first >> 1
	for i := range levels(a.seq) {
		if back := r.uint(); back > a.links.last {
			r.fail(errNonCanonical)
		} else if back != 0 {
			a.links.far[i] = a.links.last - back + 1
		}
	}
	if first&1 != 0 {
		a.block = &block{}
		a.block.unpack(r)
	}
}
