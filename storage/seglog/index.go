package seglog

// loc is the location of an entry's record. A length of 0 means that it is not known
// yet.
type loc struct {
	segment uint32
	offset  uint32
	length  uint32
}

// index maps log entries to locations. locs[i] is the location of entry first+i.
type index struct {
	first uint64
	locs  []loc
}

func (x *index) extent() extent {
	if len(x.locs) == 0 {
		return extent{}
	}
	return extent{x.first, x.first + uint64(len(x.locs)) - 1}
}

func (x *index) at(i uint64) loc { return x.locs[i-x.first] }

// resize makes the index cover exactly the given range of log entries. It calls
// release with the location of each entry that it drops. New entries get a zero loc.
func (x *index) resize(to extent, release func(loc)) {
	now := x.extent()
	if now.first == 0 || to.first == 0 || to.first > now.last || to.last < now.first || to.first < now.first {
		for _, l := range x.locs {
			release(l)
		}
		x.first, x.locs = to.first, make([]loc, to.len())
		return
	}
	if to.last < now.last {
		keep := to.last - now.first + 1
		for _, l := range x.locs[keep:] {
			release(l)
		}
		x.locs = x.locs[:keep]
	}
	if to.first > now.first {
		n := to.first - now.first
		for _, l := range x.locs[:n] {
			release(l)
		}
		x.first, x.locs = to.first, x.locs[n:]
	}
	if to.last > now.last {
		x.locs = append(x.locs, make([]loc, to.last-now.last)...)
	}
}

// put sets the location of entry i and releases its previous location.
func (x *index) put(i uint64, l loc, release func(loc)) {
	release(x.at(i))
	x.locs[i-x.first] = l
}
