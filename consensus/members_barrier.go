package consensus

import "context"

// Barrier commits an empty entry and waits until this replica has applied it. The replica then
// has every entry that was committed before the call. It fails on any but the current leader.
func (m *Members) Barrier(ctx context.Context) error {
	if err := m.begin(ctx); err != nil {
		return err
	}
	defer m.end()
	return m.barrier(ctx)
}
