package wallet_test

import (
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// inspect prepares a step with the world's reused inspector, and checks every answer against a
// freshly unpacked wallet. The steps of all model tests pass through here.
func (w *world) inspect(req wallet.PlayRequest) wallet.Evaluation {
	want, wantRepeat, wantErr := w.s.PreparePlay(req)
	view, exists := w.s.View(req.Wallet)
	in := &w.inspector
	if in.Load(w.s, req.Wallet) != exists {
		w.t.Fatalf("wallet %s exists: %t, but the inspector disagrees", req.Wallet, exists)
	}
	if !exists {
		return want
	}
	game := ""
	for _, session := range view.Sessions {
		if session.Session == req.Session {
			game = session.Game
		}
	}
	ev, repeat, err := in.PreparePlay(req)
	got := []any{ev, repeat, err, in.Operator(), in.Tokens(), in.Game(req.Session)}
	if fresh := []any{want, wantRepeat, wantErr, view.Operator, view.Tokens, game}; !reflect.DeepEqual(got, fresh) {
		w.t.Fatalf("the inspector returns %+v, want %+v", got, fresh)
	}
	return ev
}

// The wallets share their session keys, session numbers and step numbers.
func TestInspector_KeepsNothingOfOtherWallets(t *testing.T) {
	w, random := newWorld(t), rand.New(rand.NewPCG(1, 2))
	w.must(&wallet.Activate{Version: wallet.Version})
	const wallets = 100
	for n := range byte(wallets) {
		id := w.open(n+1, 10_000)
		for _, game := range []string{"lines", "spins"}[:n%3] {
			w.session(id, game, game)
		}
	}
	for range 20 {
		var ops []wallet.Op
		var kept, fresh []wallet.Evaluation
		for _, n := range random.Perm(wallets) {
			id := walletID(byte(n + 1))
			w.inspect(spin(id, 2, 1, 10)) // a retry, or a session that only other wallets have
			for _, session := range w.view(id).Sessions {
				req := spin(id, session.Session, session.NextStep, 10)
				if session.Round != nil {
					req = further(id, session.Session, session.NextStep)
				}
				ev, _, _ := w.s.PreparePlay(req)
				kept, fresh = append(kept, w.inspect(req)), append(fresh, ev)
				if random.IntN(2) == 0 {
					outcomes := []outcome{{}, {state: []byte(strconv.Itoa(random.Int())), next: 1}}
					ops = append(ops, w.play(req, outcomes[random.IntN(2)]))
					break
				}
			}
		}
		w.must(ops...)
		if !reflect.DeepEqual(kept, fresh) {
			t.Fatal("an evaluation changed after the inspector was reused")
		}
	}
}
