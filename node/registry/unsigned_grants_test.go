package registry

import (
	"bytes"
	"fmt"
	"testing"
)

func TestReserveGrant(t *testing.T) {
	s, nowMS := NewState(), int64(1)
	apply := func(op Op) (res Result) {
		op.ID, op.Version, op.AtMS, op.Person = fmt.Sprint(s.Seq()), pinRules, nowMS, "node a"
		s, res = s.Apply(&op)
		return res
	}
	reserve := func(fits bool, operator, grant, currency string, minor int64) uint64 {
		t.Helper()
		res := apply(Op{ReserveGrant: &ReserveGrant{operator, grant, currency, minor, 100}})
		if (res.Refusal == nil) != fits {
			t.Fatalf("grant %s of %d %s: got %v, want fits = %t", grant, minor, currency, res.Refusal, fits)
		}
		return res.Seq
	}
	release := func(seq uint64) { apply(Op{ReleaseGrant: &ReleaseGrant{"acme", seq}}) }

	// A grant counts as much as its largest attempt that may have been committed.
	first, retry := reserve(true, "acme", "a", "EUR", 60), reserve(true, "acme", "a", "EUR", 60)
	reserve(true, "acme", "a", "EUR", 10)
	release(retry)
	reserve(false, "acme", "b", "EUR", 41)
	release(first)
	nowMS += grantWindowMS - 1
	reserve(true, "acme", "b", "EUR", 90)
	reserve(false, "acme", "c", "EUR", -1)
	reserve(true, "acme", "c", "USD", 100)
	reserve(true, "rival", "c", "EUR", 100)

	snapshot, err := s.Snapshot()
	if err == nil {
		s, err = Restore(snapshot)
	}
	if err != nil {
		t.Fatal(err)
	}
	reserve(false, "acme", "d", "EUR", 1)
	nowMS++
	reserve(false, "acme", "d", "EUR", 11)
	reserve(true, "acme", "d", "EUR", 10)
	if sent, err := s.forLearner(newestRules); err != nil || bytes.Contains(sent, []byte("reservations")) {
		t.Errorf("an edge gets %s, %v", sent, err)
	}

	nowMS += grantWindowMS
	for range maxReservations {
		release(reserve(true, "acme", "e", "EUR", 1))
	}
	reserve(false, "acme", "e", "EUR", 1)
}
