package wallet

import "slices"

// versionAreas is the first ledger version in which an operator can have an area.
const versionAreas = 10

// OperatorArea says where an operator's player directory is. It never changes (PROTOCOL 60).
type OperatorArea struct {
	Name string
	// Shards lists, in ascending order, the shards that the area had when the operator was created.
	Shards []uint32
}

// Area returns nil if the operator's player directory is on the founding shards. o may be nil.
func (o *Operator) Area() *OperatorArea { return o.settings().Area }

// DirectoryShard returns the shard that holds a slot of the player directory. Stored entries depend
// on this rule, so it must not change.
func (a *OperatorArea) DirectoryShard(slot int) uint32 {
	return a.Shards[slot%Slots*len(a.Shards)/Slots]
}

// Equal reports whether two areas, which may be nil, are the same.
func (a *OperatorArea) Equal(b *OperatorArea) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Name == b.Name && slices.Equal(a.Shards, b.Shards)
}

func (a *OperatorArea) check() error {
	if a == nil {
		return nil
	}
	if !validName(a.Name) || len(a.Shards) == 0 || len(a.Shards) > Slots {
		return refuse(CodeInvalid, "an area needs a name and 1 to %d shards", Slots)
	}
	var previous uint32
	for _, id := range a.Shards {
		if id <= previous {
			return refuse(CodeInvalid, "the shards of an area must be positive and ascending")
		}
		previous = id
	}
	return nil
}

func (o *OperatorSettings) encodeArea(w *writer) {
	if a := o.Area; a != nil {
		w.byte(tagArea)
		w.string(a.Name)
		encodeEach(w, a.Shards, func(w *writer, id uint32) { w.uint(uint64(id)) })
	}
}

func (o *OperatorSettings) decodeArea(r *reader) {
	if r.tagged(tagArea) {
		o.Area = &OperatorArea{Name: r.string(), Shards: decodeEach(r, (*reader).uint32)}
		r.set(len(o.Area.Shards) != 0)
	}
}
