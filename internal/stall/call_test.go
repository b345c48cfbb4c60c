package stall_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/internal/stall"
)

func TestOnFile_LimitsHangingCallsAndRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		mounted := make(chan struct{})
		read := func() (int, error) {
			calls.Add(1)
			<-mounted
			return 7, nil
		}
		for range 1000 {
			if n, err := stall.OnFile(t.Context(), "hung", read); n != 0 || !errors.Is(err, stall.ErrHangs) {
				t.Fatalf("got %d, %v", n, err)
			}
		}
		if n := calls.Load(); n != 32 {
			t.Errorf("%d calls hang", n)
		}
		if _, err := stall.OnFile(t.Context(), "other", func() (int, error) { return 0, nil }); err != nil {
			t.Errorf("another file: %v", err)
		}
		close(mounted)
		synctest.Wait()
		if n, err := stall.OnFile(t.Context(), "hung", read); n != 7 || err != nil {
			t.Errorf("after the recovery: %d, %v", n, err)
		}
	})
}
