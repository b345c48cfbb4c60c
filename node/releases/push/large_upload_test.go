package push_test

import (
	"crypto/sha256"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/storage/blobs"
)

func TestUploadChunk_PutsConcurrentChunksInOrder(t *testing.T) {
	const chunk, chunks = 1 << 20, 5
	blob := make([]byte, chunk*chunks)
	for i := range chunks {
		blob[i*chunk] = byte(i)
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(blob))
	for _, caller := range []push.Caller{{}, acme} {
		synctest.Test(t, func(t *testing.T) {
			s := newStand(t, func(cfg *push.Config) { cfg.Quota = push.Quota{Unfinished: 1, Blobs: 1, Bytes: 1 << 30} })
			send := func(i, wantNext uint64) {
				res, err := s.push.UploadChunkAs(caller, &edgereelv1.UploadChunkRequest{Digest: digest, Size: chunk * chunks, Offset: i * chunk, Data: blob[i*chunk:][:chunk]})
				if err != nil || res.GetNextOffset() != wantNext*chunk || res.GetStored() != (wantNext == chunks) {
					t.Errorf("chunk %d of tenant %q: %v, %v", i, caller.Tenant, res, err)
				}
			}
			// Asking how much of another file the node has uses no quota.
			if _, err := s.push.UploadChunkAs(caller, &edgereelv1.UploadChunkRequest{Digest: fmt.Sprintf("%064d", 1), Size: 9, Offset: 9}); err != nil {
				t.Fatal(err)
			}
			send(0, 1)
			send(2, 1) // the chunk before it never arrives
			var sending sync.WaitGroup
			for _, i := range []uint64{4, 2, 3, 1} {
				sending.Go(func() { send(i, i+1) })
				synctest.Wait()
			}
			sending.Wait()
		})
	}
}

func TestCollect_NeedsNoFurtherUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store *blobs.Store
		s := newStand(t, func(cfg *push.Config) { store, cfg.Now = cfg.Blobs, time.Now })
		large, unfinished := make([]byte, blobs.LargeBytes), []byte("unfinished")
		s.sendAll(push.Caller{}, large)
		if err := s.send(push.Caller{}, unfinished, unfinished[:2]); err != nil {
			t.Fatal(err)
		}
		go s.push.Collect(t.Context())
		for _, c := range []struct {
			after  time.Duration
			next   int64
			stored int
		}{{50 * time.Minute, 2, 1}, {time.Hour, 0, 1}, {24 * time.Hour, 0, 0}} {
			<-time.After(c.after)
			if next, _ := store.Next(sha256.Sum256(unfinished)); next != c.next || s.stored() != c.stored {
				t.Errorf("after another %s: %d unfinished bytes and %d blobs", c.after, next, s.stored())
			}
		}
	})
}
