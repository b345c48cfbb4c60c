package dev

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/loopback"
)

func TestFund_RetriesUntilTheStartTimesOut(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		began := time.Now()
		l, err := prepare(t.TempDir(), 0, 0, began, network{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		c := newCluster(Options{ReadyTimeout: 40 * time.Second}, l)
		err = c.fund(loopback.Context(t))
		defer c.client.Close()
		if waited := time.Since(began); err == nil || waited < c.o.ReadyTimeout {
			t.Errorf("without nodes, funding returned %v after %s", err, waited)
		}
	})
}
