package push_test

import (
	"bytes"
	"context"
	"os"
	"testing"

	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/storage/blobs"
)

func TestReport_FetchesACorruptReportAgain(t *testing.T) {
	var s *stand
	var intact []byte
	s = newStand(t, func(cfg *push.Config) {
		cfg.Fetch = func(_ context.Context, d blobs.Digest) error {
			return s.blobs.Put(d, int64(len(intact)), bytes.NewReader(intact))
		}
	})
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(s.push.Push(t.Context(), s.request(s.sign(s.statement(), studioKey)), &stream{}))
	release := s.ledger.State().Release("comet-spins", "1.0.0")
	intact, err := s.blobs.Read(blobs.Digest(release.Report))
	check(err)
	f, err := s.blobs.Open(blobs.Digest(release.Report))
	check(err)
	check(f.Close())
	check(os.Remove(f.Name()))
	check(os.WriteFile(f.Name(), bytes.ToUpper(intact), 0o600))

	if report := s.push.Report(t.Context(), release); report == nil || s.blobs.MovedAside() != 1 {
		t.Fatalf("report %v, with %d blobs moved aside", report, s.blobs.MovedAside())
	}
}
