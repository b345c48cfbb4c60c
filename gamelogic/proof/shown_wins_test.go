package proof

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

func BenchmarkWinReader(b *testing.B) {
	r, t, st := &winReader{unit: 100}, &partTally{}, &gamelogic.Step{StakeMinor: 100}
	out := &gamelogic.Outcome{WinMinor: 150, Closed: true, Presentation: []byte(`{"v":1,` +
		`"grid":[["bell","plum","star"],["bell","plum","lime"],["wild","plum","lime"],["star","plum","bell"],["lime","star","bell"]],` +
		`"wins":[{"symbol":"bell","count":3,"line":1,"rows":[0,0,0,0,0],"win":"50"},` +
		`{"symbol":"plum","count":4,"line":2,"rows":[1,1,1,1,1],"win":"100"}],"feature":"free spins","win":"150"}`)}
	b.ReportAllocs()
	for b.Loop() {
		r.step(t, st, out)
	}
}
