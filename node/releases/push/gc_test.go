package push

import (
	"bytes"
	"context"
	"crypto/sha256"
	"runtime"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

// asked is a registry that lets something happen when it is asked.
type asked struct {
	state *registry.State
	then  func()
}

func (a *asked) State() *registry.State {
	if a.then != nil {
		a.then()
	}
	return a.state
}
func (*asked) NewID() (string, error) { return "", nil }
func (*asked) Submit(context.Context, registry.Op) (registry.Result, error) {
	return registry.Result{}, nil
}

// TestKeeper_BeginsWhileDeleting: what a push finds stored when it begins stays, also where
// a refused one deletes the same files just then.
func TestKeeper_BeginsWhileDeleting(t *testing.T) {
	store, err := blobs.Open(blobs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	state, res := registry.NewState().Apply(&registry.Op{ID: "1", Person: "ann", AddKey: &registry.AddKey{Studio: "acme", PublicKey: bytes.Repeat([]byte{1}, 32)}})
	if res.Refusal != nil {
		t.Fatal(res.Refusal)
	}
	book := &asked{state: state}
	k, err := newKeeper(&Config{Blobs: store, Registry: book, Now: time.Now}, func(blobs.Digest) {})
	if err != nil {
		t.Fatal(err)
	}
	for range 20 {
		var all []blobs.Digest
		for i := range byte(20) { // the last one goes last
			all = append(all, sha256.Sum256([]byte{i}))
			if err := store.Put(all[i], 1, bytes.NewReader([]byte{i})); err != nil {
				t.Fatal(err)
			}
		}
		d := all[len(all)-1]
		found := make(chan bool, 1)
		done := func() {}
		book.then = func() {
			book.then = nil
			go func() {
				done = k.use(d)
				found <- store.Has(d)
			}()
		}
		if err := k.discard(all...); err != nil {
			t.Fatal(err)
		}
		if <-found && !store.Has(d) {
			t.Fatal("a push began with a module that was deleted under it")
		}
		done()
	}
}

// TestKeeper_EndsWhileDeciding: a push whose check passes while a refused one of the same
// module is tidied up keeps its module.
func TestKeeper_EndsWhileDeciding(t *testing.T) {
	store, err := blobs.Open(blobs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	d := blobs.Digest(sha256.Sum256([]byte{1}))
	if err := store.Put(d, 1, bytes.NewReader([]byte{1})); err != nil {
		t.Fatal(err)
	}
	key := bytes.Repeat([]byte{1}, 32)
	state := registry.NewState()
	for _, op := range []registry.Op{
		{ID: "1", AddKey: &registry.AddKey{Studio: "acme", PublicKey: key}},
		{ID: "2", Draft: &registry.DraftOp{Release: registry.Release{
			Game: "reels", Version: "1.0.0", Studio: "acme", KeyID: registry.KeyID(key), Kind: "wasm", Module: registry.Digest(d), ModuleBytes: 1,
			Envelope: registry.Digest{2}, ParSheet: registry.Digest{3}, Profile: "pure", MeterVersion: 2, FuelPerStep: 1, StakeMultipleMinor: 1,
			Modes: []registry.Mode{{Name: "base", CostX100: 100, RTP: "0.96", MaxWinX: 5}},
		}}},
	} {
		op.Person = "ann"
		next, res := state.Apply(&op)
		if res.Refusal != nil {
			t.Fatal(res.Refusal)
		}
		state = next
	}
	verdict := registry.Op{ID: "3", Person: "ann", Verdict: &registry.Verdict{Game: "reels", Version: "1.0.0", Attempt: "2", Passed: true, Report: registry.Digest{4}}}
	passed, res := state.Apply(&verdict)
	if res.Refusal != nil {
		t.Fatal(res.Refusal)
	}
	for range 20 {
		book := &asked{state: state}
		k, err := newKeeper(&Config{Blobs: store, Registry: book, Now: time.Now}, func(blobs.Digest) {})
		if err != nil {
			t.Fatal(err)
		}
		done, ended := k.use(d), make(chan struct{})
		book.then = func() {
			go func() {
				defer close(ended)
				done() // after its verdict, which the asked state lacks
			}()
			for range 1000 {
				runtime.Gosched()
			}
		}
		if err := k.discard(d); err != nil {
			t.Fatal(err)
		}
		<-ended
		if passed.Release("reels", "1.0.0").Phase != registry.Checked || !store.Has(d) {
			t.Fatal("the module of a checked release was deleted")
		}
	}
}
