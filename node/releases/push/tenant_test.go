package push_test

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/releases/push"
)

var (
	acme  = push.Caller{Holder: "acme/ann", Tenant: "acme", Studio: "acme"}
	rival = push.Caller{Holder: "rival", Tenant: "rival", Studio: "rival"}
)

// send uploads data as the first chunk of blob.
func (s *stand) send(caller push.Caller, blob, data []byte) error {
	_, err := s.push.UploadChunkAs(caller, &edgereelv1.UploadChunkRequest{Digest: fmt.Sprintf("%x", sha256.Sum256(blob)), Size: uint64(len(blob)), Data: data})
	return err
}

func (s *stand) sendAll(caller push.Caller, all ...[]byte) {
	s.t.Helper()
	for _, blob := range all {
		if err := s.send(caller, blob, blob); err != nil {
			s.t.Fatal(err)
		}
	}
}

func TestTenants_Quota(t *testing.T) {
	now := time.Now()
	s := newStand(t, func(cfg *push.Config) {
		cfg.Quota, cfg.Now = push.Quota{Unfinished: 1, Blobs: 3, Bytes: 100}, func() time.Time { return now }
	})
	blob := func(size int) []byte { return make([]byte, size) }
	if err := s.send(rival, blob(2), blob(1)); err != nil {
		t.Fatal(err)
	}
	s.refused(s.send(rival, blob(3), blob(1)), later, "too_many_uploads")

	s.sendAll(acme, blob(60))
	s.refused(s.send(acme, blob(41), blob(41)), later, "too_many_uploads")
	s.sendAll(acme, blob(4), blob(5), blob(5))
	s.refused(s.send(acme, blob(6), blob(6)), later, "too_many_uploads")
	s.refused(s.send(acme, blob(101), nil), no, "blob_too_large")

	now = now.Add(25 * time.Hour)
	s.sendAll(rival, blob(3))
	s.sendAll(acme, blob(100))
}

func TestTenants_EmptyChunksChangeNothing(t *testing.T) {
	s := newStand(t, func(cfg *push.Config) { cfg.Quota = push.Quota{Unfinished: 1, Blobs: 3, Bytes: 1000} })
	for size := range 100 { // more uploads than the node allows
		if err := s.send(rival, make([]byte, 1+size), nil); err != nil {
			t.Fatalf("empty chunk %d: %v", size, err)
		}
	}
	blob := []byte("unfinished")
	if err := s.send(acme, blob, blob[:2]); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		caller             push.Caller
		size, offset, want uint64
	}{{rival, 10, 0, 0}, {acme, 11, 11, 0}, {acme, 10, 2, 2}} {
		res, err := s.push.UploadChunkAs(c.caller, &edgereelv1.UploadChunkRequest{Digest: fmt.Sprintf("%x", sha256.Sum256(blob)), Size: c.size, Offset: c.offset})
		if err != nil || res.GetNextOffset() != c.want {
			t.Errorf("%+v: %v, %v", c, res, err)
		}
	}
	s.refused(s.send(acme, []byte("another"), []byte("a")), later, "too_many_uploads")
}

// A check goes on after its push has disconnected, and then its files expire.
func TestTenants_DeletedFilesUseNoQuota(t *testing.T) {
	now := time.Now()
	s := newStand(t, func(cfg *push.Config) {
		cfg.Quota, cfg.Now = push.Quota{Unfinished: 1, Blobs: 3, Bytes: 100}, func() time.Time { return now }
	})
	rejected, corrected := make([]byte, 60), make([]byte, 61)
	s.sendAll(acme, rejected)
	s.push.Expire(sha256.Sum256(rejected))
	now = now.Add(11 * time.Minute)
	s.push.Expire()
	s.sendAll(acme, corrected)
}

func TestTenants_PushOnlyWhatTheyUploaded(t *testing.T) {
	s := newStand(t, func(cfg *push.Config) { cfg.Quota = push.Quota{Unfinished: 3, Blobs: 3, Bytes: 1 << 24} })
	envelope := s.sign(s.statement(), studioKey)
	s.sendAll(acme, s.wasm, envelope, s.par)
	req := s.request(envelope)

	s.refused(s.send(rival, s.par, make([]byte, len(s.par))), no, "digest_mismatch")
	s.sendAll(rival, s.wasm, envelope)
	s.refused(s.push.PushAs(t.Context(), rival, req, &stream{}), later, "blob_missing")

	var out stream
	if err := s.push.PushAs(t.Context(), acme, req, &out); err != nil {
		t.Fatal(err)
	}
	if step := out.last().GetRelease().GetHistory()[0]; step.GetActor() != "acme/ann" || !step.GetPersonVerified() {
		t.Errorf("the push is recorded as %v", step)
	}
	s.sendAll(acme, []byte("a"), []byte("b"), []byte("c")) // the release no longer counts

	s.sendAll(rival, s.par)
	s.refused(s.push.PushAs(t.Context(), rival, req, &stream{}), no, "wrong_studio")
}
