package push_test

import (
	"crypto/sha256"
	"errors"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/web/frontend"
)

func TestPush_FrontEnd(t *testing.T) {
	s := newStand(t, nil)
	pack := func(name, content string) []byte {
		archive, err := frontend.Pack(fstest.MapFS{name: {Data: []byte(content)}})
		if err != nil {
			t.Fatal(err)
		}
		return archive
	}
	push := func(signed, sent []byte) error {
		subject := dsse.Subject{Module: sha256.Sum256(s.wasm), ParSheet: sha256.Sum256(s.par)}
		if signed != nil {
			subject.FrontEnd = sha256.Sum256(signed)
		}
		envelope, err := dsse.Sign(s.statement(), subject, studioKey)
		if err != nil {
			t.Fatal(err)
		}
		req := s.request(envelope)
		if sent != nil {
			req.FrontEnd = s.upload(sent)
		}
		return s.push.Push(t.Context(), req, &stream{})
	}
	good, other, broken := pack("index.html", "a"), pack("index.html", "b"), pack("game.html", "a")
	s.refused(push(nil, good), no, "signature_invalid")
	s.refused(push(good, nil), no, "signature_invalid")
	s.refused(push(good, other), no, "signature_invalid")
	s.refused(push(broken, broken), no, "invalid")
	if n := s.stored(); n != 0 {
		t.Errorf("the refused pushes left %d blobs", n)
	}
	for range 2 {
		if err := push(good, good); err != nil {
			t.Fatal(err)
		}
	}
	s.refused(push(other, good), no, "signature_invalid")
	if digest := sha256.Sum256(good); !s.blobs.Has(digest) || !slices.Contains(s.ledger.State().Hold().Blobs, digest) {
		t.Error("the front end is not among the files that voters keep and back up")
	}

	s.refused(push(good, other), no, "signature_invalid")
	s.refused(push(broken, broken), no, "invalid")
	if err := errors.Join(push(other, other), push(nil, nil)); err != nil {
		t.Fatal(err)
	}
	if r := s.ledger.State().Release("comet-spins", "1.0.0").Revisions; r[0].Phase != registry.Checked || r[1].Phase != registry.NeedsReview {
		t.Errorf("a revision with another front end is %s, and one without any is %s", r[0].Phase, r[1].Phase)
	}
}
