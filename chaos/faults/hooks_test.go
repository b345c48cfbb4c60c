package faults_test

import (
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/chaos/faults"
)

// slowNode takes a second to make a fault, and makes it whether or not the caller still waits.
type slowNode struct {
	faulty atomic.Bool
	asked  chan struct{}
}

func (n *slowNode) RoundTrip(r *http.Request) (*http.Response, error) {
	done := make(chan struct{})
	if r.Method == http.MethodPut {
		n.asked <- struct{}{}
		time.AfterFunc(time.Second, func() {
			n.faulty.Store(true)
			close(done)
		})
	} else {
		n.faulty.Store(false)
		close(done)
	}
	select {
	case <-done:
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestHold_HealInTheMiddleOfARenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &slowNode{asked: make(chan struct{}, 2)}
		caller := faults.Caller{HTTP: &http.Client{Transport: node}}
		heal, err := caller.Hold(t.Context(), []string{"node.test"}, faults.Fault{Name: faults.DiskSlow})
		if err != nil {
			t.Fatal(err)
		}
		<-node.asked
		<-node.asked
		err = heal(t.Context())
		<-time.After(faults.Lease / 2)
		if err != nil || node.faulty.Load() {
			t.Errorf("the fault is on again after its heal (%v)", err)
		}
	})
}
