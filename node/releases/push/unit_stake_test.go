package push_test

import (
	"testing"

	"github.com/edgereel/edgereel/testkit/unitgame"
)

func TestPush_UnitStake(t *testing.T) {
	s := newStand(t, nil)
	s.wasm, s.par = unitgame.From(t, s.wasm), []byte(unitgame.Sheet)
	statement := s.statement()
	statement.Game = unitgame.ID
	push := func() error { return s.push.Push(t.Context(), s.request(s.sign(statement, studioKey)), &stream{}) }
	if err := push(); err != nil {
		t.Fatal(err)
	}
}
