// Package recent has a map of bounded size that forgets the keys that were stored longest ago.
package recent

// GenerationSize is the number of most recently stored keys that a Map always remembers.
const GenerationSize = 1 << 16

// Map has at most two generations. When the current one is full, the keys that were not stored
// during it are forgotten. The zero value is empty. It is not safe for concurrent use.
type Map[K comparable, V any] struct{ current, previous map[K]V }

// Get returns a key's value, and reports whether there is one.
func (m *Map[K, V]) Get(key K) (V, bool) {
	value, ok := m.current[key]
	if !ok {
		value, ok = m.previous[key]
	}
	return value, ok
}

// Use is like Get, but also keeps the key for another generation.
func (m *Map[K, V]) Use(key K) (V, bool) {
	value, ok := m.current[key]
	if !ok {
		if value, ok = m.previous[key]; ok {
			m.Put(key, value)
		}
	}
	return value, ok
}

// Put stores a value in the current generation.
func (m *Map[K, V]) Put(key K, value V) {
	if m.current == nil || len(m.current) >= GenerationSize {
		m.current, m.previous = map[K]V{}, m.current
	}
	m.current[key] = value
}

// Delete forgets a key.
func (m *Map[K, V]) Delete(key K) {
	delete(m.current, key)
	delete(m.previous, key)
}

// Len returns the number of stored values. A key that is in both generations counts twice.
func (m *Map[K, V]) Len() int { return len(m.current) + len(m.previous) }
