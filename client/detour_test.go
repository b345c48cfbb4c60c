package client_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// The reference's example names each node by its address, because `cluster env` prints only those.
func TestRedirect_ToNodesUnderOtherNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names, area := []string{"eu-1", "eu-2", "us-1", "us-2", "ap-1", "ap-2"}, []string{"ap-1", "ap-2"}
		b := newBank(func(s *seen) action {
			if slices.Contains(area, s.node) {
				return action{applied: true}
			}
			return action{err: api.RefuseAndRedirect(area, "not_here", "cut off")}
		})
		w := &wire{handlers: map[string]http.Handler{}, down: map[string]bool{}, rtt: map[string]time.Duration{}}
		cfg := client.Config{HTTP: w}
		for i, name := range names {
			address := name + ":1"
			w.handlers[address], w.rtt[address] = (&branch{bank: b, node: name}).handler(), time.Duration(1+20*i)*time.Millisecond
			cfg.Nodes = append(cfg.Nodes, client.Node{Name: address, Address: address})
		}
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		<-time.After(time.Second) // the probes rank all nodes
		deposit := func(want ...string) {
			t.Helper()
			before, began := len(b.attempts("deposit")), time.Now()
			request := &edgereelv1.DepositRequest{Wallet: fmt.Sprint("wallet-", before), TransactionId: fmt.Sprint("payment-", before), AmountMinor: 1}
			if _, err := c.Operator("token").Deposit(t.Context(), request); err != nil {
				t.Fatal(err)
			}
			if got := nodesOf(b.attempts("deposit")[before:]); !slices.Equal(got, want) || time.Since(began) > 0 {
				t.Errorf("the deposit went to %v with %v of pauses, want %v without any", got, time.Since(began), want)
			}
		}
		deposit("eu-1", "eu-2", "us-1", "us-2", "ap-1")
		deposit("eu-1", "ap-1")

		b.mu.Lock()
		area = []string{"ap-2"}
		b.mu.Unlock()
		deposit("eu-1", "ap-1", "eu-2", "us-1", "us-2", "ap-2")
		deposit("eu-1", "ap-2")
	})
}
