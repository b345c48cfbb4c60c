package storage

import "slices"

// Marks returns the sorted keys of all stored metadata values.
func (s *Store) Marks() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys := make([]string, 0, len(s.marks))
	for k := range s.marks {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
