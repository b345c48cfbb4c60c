package registry

import (
	"slices"
	"strings"
)

// table is a list sorted by name. States share it, so it must be cloned before put.
type table[V any] []row[V]

type row[V any] struct {
	name string
	// seq is no lower than the sequence number of the row's last change. It is not stored, and may
	// differ between replicas, so Apply must decide nothing by it.
	seq   uint64
	value V
}

func (t table[V]) find(name string) (int, bool) {
	return slices.BinarySearchFunc(t, name, func(r row[V], name string) int { return strings.Compare(r.name, name) })
}

// get returns the zero value if there is no such row.
func (t table[V]) get(name string) (value V) {
	if i, found := t.find(name); found {
		return t[i].value
	}
	return value
}

// put adds or replaces a row in a table that the caller owns.
func (t *table[V]) put(name string, seq uint64, value V) {
	if i, found := t.find(name); found {
		(*t)[i] = row[V]{name, seq, value}
	} else {
		*t = slices.Insert(*t, i, row[V]{name, seq, value})
	}
}

// with returns a copy of the table in which a row has been added or replaced.
func (t table[V]) with(name string, seq uint64, value V) table[V] {
	next := slices.Clone(t)
	next.put(name, seq, value)
	return next
}
