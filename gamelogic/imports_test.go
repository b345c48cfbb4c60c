package gamelogic_test

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

// The imports take shortcuts past Draws.Draw. They must agree with it across refills of
// the stream and with a bound that rejects a quarter of the words.
func TestImports_DrawLikeDraws(t *testing.T) {
	const bound, n = 3 << 30, 7
	var body []byte
	for i := range int32(n) {
		body = append(body, set32(32+4*i, bound-1<<32)...)
	}
	m := load(t, newGuest(body, i32c(16384+32), i32c(16384+32), i32c(n), call(1),
		i32c(16384+32+4*n), roll(bound-1<<32), []byte{0x36, 2, 0}, answer(0, 1, 0, 0, 4*n+4), ret(32+4*n+4)).build(t))
	stream := gamelogic.NewStream([32]byte{5}, m.Digest(), 0)
	reference := gamelogic.NewStream([32]byte{5}, m.Digest(), 0)
	for i := range 200 {
		draws := reference.Step()
		if err := draws.Claim(m.Digest()); err != nil {
			t.Fatal(err)
		}
		var want []byte
		for range n + 1 {
			v, _ := draws.Draw(bound)
			want = binary.LittleEndian.AppendUint32(want, v)
		}
		out, err := m.Play(t.Context(), gamelogic.Step{Mode: "base", Action: "spin", StakeMinor: 1, Draws: stream.Step()})
		if err != nil || !bytes.Equal(out.Presentation, want) || out.DrawsDigest != draws.Digest() {
			t.Fatalf("step %d drew %x, %v; want %x and the same log", i, out.Presentation, err, want)
		}
	}
}
